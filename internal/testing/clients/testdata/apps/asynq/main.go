// Command asynq runs plain, scheduled, retried, archived and unique tasks. See app_process_test.go for the protocol.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hibiken/asynq"
	"github.com/redis/go-redis/v9"
)

const (
	queue      = "apps" // asynq uses the queue name as the hash tag
	plainTasks = 20     // in each round
	poll       = 20 * time.Millisecond
)

var proxied = strings.Contains(os.Args[1], "://")

type app struct {
	client    *asynq.Client
	inspector *asynq.Inspector
	succeeded atomic.Int64
}

func main() {
	rdb := connect(os.Args[1:])
	a := &app{client: asynq.NewClientFromRedisClient(rdb), inspector: asynq.NewInspectorFromRedisClient(rdb)}
	server := asynq.NewServerFromRedisClient(rdb, asynq.Config{
		Concurrency: 4, Queues: map[string]int{queue: 1}, TaskCheckInterval: poll, DelayedTaskCheckInterval: poll,
		RetryDelayFunc: func(int, error, *asynq.Task) time.Duration { return 0 }, LogLevel: asynq.ErrorLevel,
	})
	must(server.Start(a))
	defer server.Shutdown()

	held := a.enqueue("echo", "held", asynq.ProcessIn(time.Hour), asynq.Unique(time.Hour))
	rounds := 0
	for another := pace(); rounds == 0 || another(); rounds++ {
		a.round(rounds)
		fmt.Println("round")
	}

	_, err := a.client.Enqueue(asynq.NewTask(held.Type, held.Payload), asynq.Queue(queue), asynq.Unique(time.Hour))
	equal("duplicate rejected", errors.Is(err, asynq.ErrDuplicateTask), true)
	must(a.inspector.RunTask(queue, held.ID))
	equal("result", string(a.await(held).Result), "held")

	completed := rounds*(plainTasks+2) + 1
	info, err := a.inspector.GetQueueInfo(queue)
	must(err)
	equal("successful runs", int(a.succeeded.Load()), completed)
	equal("completed tasks", info.Completed, completed)
	equal("archived tasks", info.Archived, rounds)
	equal("all tasks", info.Size, completed+rounds)
	deleted, err := a.inspector.DeleteAllCompletedTasks(queue)
	must(err)
	equal("deleted tasks", deleted, completed)
}

// pace returns a function that reports whether another round is due.
func pace() func() bool {
	if proxied {
		return bufio.NewScanner(os.Stdin).Scan
	}
	var stop atomic.Bool
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop.Store(true)
	}()
	return func() bool { return !stop.Load() }
}

func connect(addrs []string) redis.UniversalClient {
	if proxied {
		options, err := redis.ParseURL(addrs[0])
		must(err)
		options.ReadTimeout = time.Minute
		return redis.NewClient(options)
	}
	if len(addrs) == 1 {
		return redis.NewClient(&redis.Options{Addr: addrs[0], ReadTimeout: time.Minute})
	}
	// The retries outlast a failover. A dead primary sends no MOVED, so the slot map is reloaded often.
	return redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs, ReadTimeout: time.Minute, MaxRedirects: 1000, MaxRetryBackoff: 200 * time.Millisecond,
		DialerRetries: 1, ClusterStateReloadInterval: 500 * time.Millisecond,
	})
}

// ProcessTask stores the payload as the result. A flaky task fails twice first.
func (a *app) ProcessTask(ctx context.Context, task *asynq.Task) error {
	if retried, _ := asynq.GetRetryCount(ctx); task.Type() == "flaky" && retried < 2 {
		return errors.New("try again")
	}
	_, err := task.ResultWriter().Write(task.Payload())
	must(err)
	a.succeeded.Add(1)
	return nil
}

func (a *app) round(n int) {
	due := time.Now().Add(time.Second).Truncate(time.Second) // asynq schedules in whole seconds
	scheduled := a.enqueue("echo", "later", asynq.ProcessAt(due))
	retried := a.enqueue("flaky", "third attempt", asynq.MaxRetry(2))
	archived := a.enqueue("flaky", "never", asynq.MaxRetry(1))
	tasks := []*asynq.TaskInfo{scheduled, retried}
	for i := range plainTasks {
		tasks = append(tasks, a.enqueue("echo", fmt.Sprintf("%d\x00\xff%d", n, i)))
		time.Sleep(poll) // spreads the work over the round
	}
	for _, task := range tasks {
		equal("result", string(a.await(task).Result), string(task.Payload))
	}
	equal("scheduled task ran early", a.await(scheduled).CompletedAt.Before(due), false)
	equal("retries", a.await(retried).Retried, 2)
	equal("state after the last retry", a.await(archived).State, asynq.TaskStateArchived)
}

func (a *app) enqueue(kind, payload string, opts ...asynq.Option) *asynq.TaskInfo {
	info, err := a.client.Enqueue(asynq.NewTask(kind, []byte(payload), asynq.Queue(queue), asynq.Retention(time.Hour)), opts...)
	must(err)
	return info
}

// await returns the task once it is completed or archived.
func (a *app) await(task *asynq.TaskInfo) *asynq.TaskInfo {
	for ; ; time.Sleep(poll) {
		info, err := a.inspector.GetTaskInfo(queue, task.ID)
		must(err)
		if info.State == asynq.TaskStateCompleted || info.State == asynq.TaskStateArchived {
			return info
		}
	}
}

func equal[T comparable](what string, got, want T) {
	if got != want {
		log.Panicf("%s: got %v, want %v", what, got, want)
	}
}

func must(err error) {
	if err != nil {
		log.Panic(err)
	}
}
