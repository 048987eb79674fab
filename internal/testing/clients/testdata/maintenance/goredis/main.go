// Command goredis is go-redis during maintenance. See maintenance_programs_test.go for the protocol.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const pause = 40 * time.Millisecond

var (
	ctx      = context.Background()
	prefixes = os.Args[2:]
	cluster  *redis.ClusterClient
)

func main() {
	options, err := redis.ParseClusterURL(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	cluster = redis.NewClusterClient(options)
	go send("counter", func(p string, _ int64) (int64, error) { return cluster.Incr(ctx, p+"counter").Result() })
	go send("producer", func(p string, n int64) (int64, error) { return n, cluster.RPush(ctx, p+"jobs", n).Err() })
	go send("publisher", func(p string, n int64) (int64, error) { return n, cluster.Publish(ctx, p+"plain", n).Err() })
	go send("spublisher", func(p string, n int64) (int64, error) {
		return n, cluster.SPublish(ctx, p+"sharded", n).Err()
	})
	go pipeline()
	for _, p := range prefixes {
		go work(p)
		go listen("subscriber", p, func() *redis.PubSub { return cluster.Subscribe(ctx, p+"plain") })
		go listen("ssubscriber", p, func() *redis.PubSub { return cluster.SSubscribe(ctx, p+"sharded") })
	}
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func report(workload, prefix string, number any, wait time.Duration, err error) {
	if err != nil {
		fmt.Println(workload, prefix, 0, wait.Milliseconds(), err)
	} else {
		fmt.Println(workload, prefix, number, wait.Milliseconds())
	}
}

func send(workload string, command func(prefix string, n int64) (int64, error)) {
	for n := int64(1); ; n++ {
		for _, p := range prefixes {
			began := time.Now()
			number, err := command(p, n)
			report(workload, p, number, time.Since(began), err)
			time.Sleep(pause)
		}
	}
}

func pipeline() {
	for ; ; time.Sleep(2 * pause) {
		began := time.Now()
		pipe := cluster.Pipeline()
		var commands []*redis.IntCmd
		for _, p := range prefixes {
			commands = append(commands, pipe.Incr(ctx, p+"pipeline"))
		}
		_, _ = pipe.Exec(ctx) // Each command has its error.
		for i, c := range commands {
			report("pipeline", prefixes[i], c.Val(), time.Since(began), c.Err())
		}
	}
}

func work(prefix string) {
	for {
		job, err := cluster.BLPop(ctx, 2*time.Second, prefix+"jobs").Result()
		if err == nil {
			report("worker", prefix, job[1], 0, nil)
		} else if err != redis.Nil {
			report("worker", prefix, 0, 0, err)
			time.Sleep(pause)
		}
	}
}

func listen(workload, prefix string, subscribe func() *redis.PubSub) {
	for ; ; time.Sleep(pause) {
		subscription := subscribe()
		report(workload, prefix, 0, 0, receive(workload, prefix, subscription))
		subscription.Close()
	}
}

// receive reports messages until the subscription ends.
func receive(workload, prefix string, subscription *redis.PubSub) error {
	for {
		received, err := subscription.Receive(ctx)
		if err != nil {
			return err
		}
		switch m := received.(type) {
		case *redis.Message:
			report(workload, prefix, m.Payload, 0, nil)
		case *redis.Subscription:
			if m.Count == 0 {
				return errors.New("unsubscribed")
			}
		}
	}
}
