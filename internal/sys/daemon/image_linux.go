package daemon

import (
	"bufio"
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// ReleaseImage unmaps the resident pages of the executable's code and constants. Call it once, after startup.
//
// Initialization runs a little code of every package, and the kernel maps the neighbors of each page that it touches,
// so most of the executable is resident by then. The pages stay in the page cache, and those that the process needs
// come back with a minor fault.
func ReleaseImage() {
	smaps, err := os.Open("/proc/self/smaps")
	if err != nil {
		return
	}
	defer smaps.Close()
	for _, m := range cleanImage(smaps, reflect.ValueOf(ReleaseImage).Pointer()) {
		// If this fails, as for locked memory, the pages stay resident.
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.start, m.end-m.start, unix.MADV_DONTNEED)
	}
}

// mapping is an entry of /proc/self/smaps.
type mapping struct {
	start, end uintptr
	file       string // device and inode; "" for anonymous memory
	readOnly   bool
	// Relocations and a debugger's breakpoints make private copies of read-only pages, which unmapping would discard.
	noCopies, noSwap bool
}

// cleanImage returns the read-only mappings that equal the executable file. It starts at the one that contains the
// address code, and stops at the end of that file, because the kernel walks the page tables for each entry that is read.
func cleanImage(smaps io.Reader, code uintptr) (clean []mapping) {
	var m mapping
	var executable string
	for lines := bufio.NewScanner(smaps); lines.Scan(); {
		name, rest, _ := strings.Cut(lines.Text(), " ")
		switch {
		case name == "Anonymous:":
			m.noCopies = strings.TrimSpace(rest) == "0 kB"
		case name == "Swap:":
			m.noSwap = strings.TrimSpace(rest) == "0 kB"
		case !strings.HasSuffix(name, ":"):
			if executable != "" && m.readOnly && m.noCopies && m.noSwap {
				clean = append(clean, m)
			}
			m = parseMapping(name, strings.Fields(rest))
			if m.start <= code && code < m.end {
				executable = m.file
			} else if m.start > code && (executable == "" || m.file != executable) {
				return clean
			}
		}
	}
	return clean
}

// parseMapping reads the first line of an entry. fields are the permissions, offset, device, inode and path.
func parseMapping(addresses string, fields []string) mapping {
	from, to, _ := strings.Cut(addresses, "-")
	start, startErr := strconv.ParseUint(from, 16, 64)
	end, endErr := strconv.ParseUint(to, 16, 64)
	if startErr != nil || endErr != nil || len(fields) < 4 {
		return mapping{}
	}
	m := mapping{start: uintptr(start), end: uintptr(end), readOnly: fields[0] == "r-xp" || fields[0] == "r--p"}
	if fields[3] != "0" {
		m.file = fields[2] + " " + fields[3]
	}
	return m
}
