// Command goredis is go-redis in the matrix of clients, see matrix_test.go.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"reflect"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
)

var ctx = context.Background()

func main() {
	logging.Disable() // it tells of each connection that was refused
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: os.Args[1:], ReadTimeout: 5 * time.Second})
	var ended atomic.Bool
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		ended.Store(true)
	}()
	rounds, tries := 0, 0
	for last := false; !last; rounds++ {
		last = ended.Load()
		for began := time.Now(); ; time.Sleep(20 * time.Millisecond) {
			tries++
			err := play(c, fmt.Sprintf("go-redis:%d", tries))
			if err == nil {
				break
			}
			if time.Since(began) > time.Minute {
				log.Fatal(err)
			}
		}
		if rounds == 0 {
			fmt.Println("ready")
		}
		time.Sleep(10 * time.Millisecond)
	}
	fmt.Printf("go-redis: %d rounds, %d tries\n", rounds, tries)
}

// is panics if a call fails or returns something else.
func is[T any](got T, err error) func(want T) {
	return func(want T) {
		if err != nil || !reflect.DeepEqual(got, want) {
			panic(fmt.Sprintf("got %v, %v, want %v", got, err, want))
		}
	}
}

// play is one round: every type, a pipeline, a transaction, a message.
func play(c *redis.ClusterClient, name string) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%s: %v", name, r)
		}
	}()
	is(c.Set(ctx, name+":string", "x", time.Minute).Result())("OK")
	is(c.Get(ctx, name+":string").Result())("x")
	is(c.HSet(ctx, name+":hash", "a", 1, "b", 2).Result())(2)
	is(c.HGetAll(ctx, name+":hash").Result())(map[string]string{"a": "1", "b": "2"})
	is(c.RPush(ctx, name+":list", "a", "b").Result())(2)
	is(c.LRange(ctx, name+":list", 0, -1).Result())([]string{"a", "b"})
	is(c.SAdd(ctx, name+":set", "a", "b").Result())(2)
	is(c.SIsMember(ctx, name+":set", "a").Result())(true)
	is(c.ZAdd(ctx, name+":zset", redis.Z{Score: 2, Member: "b"}, redis.Z{Score: 1, Member: "a"}).Result())(2)
	is(c.ZRange(ctx, name+":zset", 0, -1).Result())([]string{"a", "b"})
	is(c.XAdd(ctx, &redis.XAddArgs{Stream: name + ":stream", ID: "1-1", Values: []string{"a", "1"}}).Result())("1-1")
	is(c.XLen(ctx, name+":stream").Result())(1)

	pipe := c.Pipeline()
	for i := range 20 {
		pipe.Set(ctx, name+strconv.Itoa(i), i, time.Minute)
	}
	_, err = pipe.Exec(ctx)
	is(0, err)(0)

	var a, b *redis.IntCmd
	_, err = c.TxPipelined(ctx, func(tx redis.Pipeliner) error {
		a, b = tx.Incr(ctx, "{"+name+"}a"), tx.IncrBy(ctx, "{"+name+"}b", 2)
		return nil
	})
	is(a.Val(), err)(1)
	is(b.Val(), err)(2)

	sub := c.Subscribe(ctx, name)
	defer sub.Close()
	_, err = sub.ReceiveTimeout(ctx, time.Second) // that it is subscribed
	is(0, err)(0)
	is(0, c.Publish(ctx, name, "hello").Err())(0)
	message, err := sub.ReceiveTimeout(ctx, time.Second)
	is(message, err)(&redis.Message{Channel: name, Payload: "hello"})
	return nil
}
