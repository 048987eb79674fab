// Command rueidis reads through its client-side cache on one proxy what it writes on another. See proxy_test.go for the protocol.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/rueidis"
)

// cacheTTL outlasts the test, so only an invalidation or a disconnect removes a stale value.
const cacheTTL = time.Hour

var ctx = context.Background()

func main() {
	reader, writer := connect(os.Args[1]), connect(os.Args[2])
	var ended atomic.Bool
	var producer sync.WaitGroup
	producer.Go(func() {
		for n := 1; !ended.Load(); n++ {
			update(reader, writer, n, "{rueidis}busy")
			fmt.Println("stored")
			time.Sleep(100 * time.Millisecond)
		}
	})
	// These keys stay in the cache between rounds, while their owner changes. In database 0, they are on all shards.
	for n, lines := 1, bufio.NewScanner(os.Stdin); n == 1 || lines.Scan(); n++ {
		update(reader, writer, n, "{rueidis}idle", "rueidis{a}", "rueidis{b}", "rueidis{c}")
		fmt.Println("round")
	}
	ended.Store(true)
	producer.Wait()
}

func connect(url string) rueidis.Client {
	c, err := rueidis.NewClient(rueidis.MustParseURL(url))
	if err != nil {
		log.Fatal(err)
	}
	return c
}

// update sets keys to n, and waits until the reader has that value in its cache.
func update(reader, writer rueidis.Client, n int, keys ...string) {
	value := strconv.Itoa(n)
	for _, key := range keys {
		await("a write of "+key, func() bool {
			return answered(writer.Do(ctx, writer.B().Set().Key(key).Value(value).Build()))
		})
	}
	await(fmt.Sprint("the cache to have ", value, " in ", keys), func() bool {
		var reads []rueidis.CacheableTTL
		for _, key := range keys {
			reads = append(reads, rueidis.CT(reader.B().Get().Key(key).Cache(), cacheTTL))
		}
		for i, result := range reader.DoMultiCache(ctx, reads...) {
			if !answered(result) {
				return false
			}
			got, _ := result.ToString() // "" for any other type
			if got != value && !result.IsCacheHit() {
				log.Fatalf("the server has %q in %s after it acknowledged %s", got, keys[i], value)
			}
			if got != value || !result.IsCacheHit() {
				return false
			}
		}
		return true
	})
}

// answered reports whether a command got its reply. A failover may close a connection, but must cause no error reply.
func answered(result rueidis.RedisResult) bool {
	if err := result.NonRedisError(); err != nil {
		log.Print(err)
		return false
	}
	if err := result.Error(); err != nil {
		log.Fatal(err)
	}
	return true
}

func await(what string, done func() bool) {
	for began := time.Now(); !done(); time.Sleep(2 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			log.Fatal("timed out waiting for ", what)
		}
	}
}
