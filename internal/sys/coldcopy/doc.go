// Package coldcopy copies long values into memory that is probably not in the CPU's caches.
//
// An ordinary store first reads its cache line from memory, although a copy overwrites all of
// it. A non-temporal store does not, which halves the time of such a copy. It takes twice as long
// if the destination was cached after all. Go's copy uses these stores only for lengths of a
// megabyte or more. They gain nothing on a Xeon, so on all Intel processors Copy prefetches the
// destination instead. On processors other than amd64, Copy is Go's copy.
package coldcopy
