// Racy answers PING like a server. With --race, it first causes a data race.
package main

import (
	"io"
	"log"
	"net"
	"os"
	"slices"
	"sync"
)

var counters [1000]int

func main() {
	if slices.Contains(os.Args, "--race") {
		count := func() {
			for i := range counters { // The detector can miss a single pair of simultaneous accesses.
				counters[i]++
			}
		}
		var wg sync.WaitGroup
		wg.Go(count)
		count()
		wg.Wait()
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+os.Args[slices.Index(os.Args, "--port")+1])
	if err != nil {
		log.Fatal(err)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			log.Fatal(err)
		}
		io.WriteString(c, "+PONG\r\n")
		io.Copy(io.Discard, c)
		c.Close()
	}
}
