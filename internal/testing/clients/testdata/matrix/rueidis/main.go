// Command rueidis is rueidis in the matrix of clients, see matrix_test.go.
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

	"github.com/redis/rueidis"
)

func main() {
	c, err := rueidis.NewClient(rueidis.ClientOption{InitAddress: os.Args[1:], ConnWriteTimeout: 5 * time.Second})
	if err != nil {
		log.Fatal(err)
	}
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
			err := play(c, fmt.Sprintf("rueidis:%d", tries))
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
	fmt.Printf("rueidis: %d rounds, %d tries\n", rounds, tries)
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
func play(c rueidis.Client, name string) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("%s: %v", name, r)
		}
	}()
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	do := func(command rueidis.Completed) rueidis.RedisResult { return c.Do(ctx, command) }
	b := c.B

	is(do(b().Set().Key(name + ":string").Value("x").ExSeconds(60).Build()).ToString())("OK")
	is(do(b().Get().Key(name + ":string").Build()).ToString())("x")
	is(do(b().Hset().Key(name+":hash").FieldValue().FieldValue("a", "1").FieldValue("b", "2").Build()).AsInt64())(2)
	is(do(b().Hgetall().Key(name + ":hash").Build()).AsStrMap())(map[string]string{"a": "1", "b": "2"})
	is(do(b().Rpush().Key(name+":list").Element("a", "b").Build()).AsInt64())(2)
	is(do(b().Lrange().Key(name + ":list").Start(0).Stop(-1).Build()).AsStrSlice())([]string{"a", "b"})
	is(do(b().Sadd().Key(name+":set").Member("a", "b").Build()).AsInt64())(2)
	is(do(b().Sismember().Key(name + ":set").Member("a").Build()).AsBool())(true)
	is(do(b().Zadd().Key(name+":zset").ScoreMember().ScoreMember(2, "b").ScoreMember(1, "a").Build()).AsInt64())(2)
	is(do(b().Zrange().Key(name + ":zset").Min("0").Max("-1").Build()).AsStrSlice())([]string{"a", "b"})
	is(do(b().Xadd().Key(name+":stream").Id("1-1").FieldValue().FieldValue("a", "1").Build()).ToString())("1-1")
	is(do(b().Xlen().Key(name + ":stream").Build()).AsInt64())(1)

	var commands []rueidis.Completed
	for i := range 20 {
		commands = append(commands, b().Set().Key(name+strconv.Itoa(i)).Value("x").ExSeconds(60).Build())
	}
	for _, reply := range c.DoMulti(ctx, commands...) {
		is(reply.ToString())("OK")
	}

	replies := c.DoMulti(ctx, b().Multi().Build(), b().Incr().Key("{"+name+"}a").Build(), b().Incrby().Key("{"+name+"}b").Increment(2).Build(), b().Exec().Build())
	is(replies[3].AsIntSlice())([]int64{1, 2})

	heard := make(chan string, 1)
	own, release := c.Dedicate()
	defer release()
	own.SetPubSubHooks(rueidis.PubSubHooks{OnMessage: func(m rueidis.PubSubMessage) { heard <- m.Message }})
	is(0, own.Do(ctx, b().Subscribe().Channel(name).Build()).Error())(0)
	is(0, do(b().Publish().Channel(name).Message("hello").Build()).Error())(0)
	select {
	case message := <-heard:
		is(message, nil)("hello")
	case <-ctx.Done():
		is(0, ctx.Err())(0)
	}
	return nil
}
