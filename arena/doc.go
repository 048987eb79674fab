// Package arena allocates memory outside the Go heap. Blocks can have any size, are invisible to
// the garbage collector, and are identified by 32-bit references. With the race detector, and on
// systems other than Unix, the memory comes from the Go heap instead.
//
// # Terms
//
//   - Pool: the source of memory that arenas share.
//   - Granule, or grain: 4 KiB, the pool's unit of allocation.
//   - Chunk: 4 MiB of granules with an allocation bitmap.
//   - Zone: reserved address space that is made accessible one chunk at a time. An empty pool
//     therefore costs nothing, and a limit on address space or committed memory causes an
//     allocation error.
//   - Run: consecutive granules of one chunk.
//   - Page: a run of 4 to 64 KiB that is divided into blocks of one size class. The more blocks
//     the class has, the larger its next page is.
//   - Large block: a block above 16 KiB. It has its own run or, above 2 MiB, its own mapping.
//   - Arena: a table of pages with one owner and one lock. A reference consists of an index into
//     the table (19 bits) and an offset in the page (13 bits, in units of 8 bytes). Reference 0 is
//     nil. Each large block and each borrowed block has its own index.
//   - Lender: the pages of one size class that arenas share. An arena borrows blocks from it until
//     it has enough of them to fill pages of its own, so waste does not grow with the number of arenas.
//   - Buffer: a run or a mapping outside any arena, which holds an incoming request.
//   - Spare: granules that are free but still backed by memory. Only whole system pages (4, 16 or
//     64 KiB) count, because the kernel releases nothing smaller. Free granules in a partly used
//     system page can still be reused.
//   - Dead, or buried: a mapping that is free but not yet unmapped.
//   - Evacuation: defragmentation, which moves the blocks out of sparsely used pages.
//
// # Layout
//
//	Pool   zone [chunk|chunk|....reserved....]  zone [...]   mapping
//	        |      \                                           |
//	        page    run of a large block                       |
//	         \       |                                        /
//	Arena   [ 0 | page | page | large | page | .... | large      ]  table
//	              |
//	              [block|block|free|block|.. never used yet ..]
//
// Because references go through the table, any page can serve any arena, an arena reserves no
// address space, and one hash slot can use all of the node's memory. The cost is one load per
// access, usually from the CPU cache.
//
// # Invariants
//
// A block belongs to the caller that allocated it. An arena's lock guards the allocator's metadata,
// not the contents of blocks. [Arena.At] reads the table without the lock, which is safe for any
// live reference.
//
// The lock order is arena, lender, pool. An arena takes the pool's lock for one page or large block
// at a time.
//
// A block's reference changes only when its owner calls [Arena.Move]. [Arena.Extend] may change a
// block's address, but not its reference. The owner calls [Pool.Decay] or [Pool.Trim] to return
// spare memory to the system. The pool starts a goroutine only to unmap dead mappings beyond
// deadLimit.
//
// # Where to start
//
// Start with arena.go, which allocates and frees blocks, and then pool.go.
//
//   - class.go defines the size classes and page sizes, page.go the pages, and table.go the table.
//     large.go, borrow.go and buffer.go allocate large blocks, borrowed blocks and buffers.
//   - chunk.go, runs.go and zone.go manage address space. system.go is the interface to the kernel,
//     which mem_*.go, purge_*.go and remap_*.go implement.
//   - reuse.go reuses mappings and decides how much spare memory to keep. trim.go releases the
//     rest.
//   - evacuate.go defragments the pages that sparse.go chooses. counting.go totals the live bytes,
//     and poison.go detects use after free in tests.
package arena
