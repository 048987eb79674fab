package chaos

import (
	"fmt"
	"strconv"

	"clusternode/internal/testing/records"
	"clusternode/slots"
)

// A Plan with Compression gives each shard a ballast: records whose plain size is twice its maxmemory.
const (
	compressedLimit = 20 << 20
	ballastKeys     = 2 * compressedLimit / records.Size
	ballastBatch    = 500
)

var compressionArgs = []string{
	"--value-compression", "yes", "--maxmemory", strconv.Itoa(compressedLimit), "--repl-backlog-size", "1mb",
}

// ballastKey names a record of the shard. The keys of one batch share a slot.
func (s *Shard) ballastKey(number int) string {
	for i := 0; ; i++ {
		tag := fmt.Sprintf("ballast:%d:%d", number/ballastBatch, i)
		if slot := slots.Of([]byte(tag)); s.slots.First <= slot && slot <= s.slots.Last {
			return fmt.Sprintf("{%s}%d", tag, number)
		}
	}
}

// addBallast stores the ballast, and waits until the replicas have it.
func (s *Shard) addBallast() {
	for first := 0; first < ballastKeys; first += ballastBatch {
		var commands [][]string
		for i := first; i < first+ballastBatch; i++ {
			commands = append(commands, []string{"SET", s.ballastKey(i), records.JSON(i)})
		}
		s.query(commands...)
	}
	s.awaitSameData()
}

// checkBallast reports records that are missing or wrong, and nodes that are far above their maxmemory.
func (s *Shard) checkBallast(r *Report) {
	for first := 0; first < ballastKeys; first += ballastBatch {
		command := []string{"MGET"}
		for i := first; i < first+ballastBatch; i++ {
			command = append(command, s.ballastKey(i))
		}
		for i, v := range s.query(command)[0].Elems {
			if v.Str != records.JSON(first+i) {
				r.Violations = append(r.Violations, fmt.Sprintf("[%s is %q]", command[1+i], v.Str))
				return
			}
		}
	}
	for _, n := range s.Nodes {
		used, err := strconv.Atoi(infoField(n.Do("INFO", "memory").Str, "used_memory_dataset"))
		if err != nil || used > compressedLimit+compressedLimit/8 {
			r.Violations = append(r.Violations, fmt.Sprintf("[the data of %s takes %d bytes]", n, used))
		}
	}
}
