package clustertest

import (
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"

	"clusternode/config"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/cpus"
	"clusternode/server"
)

// nodeMark is set for a process that shall be a node: to the id of the process that wants it.
const nodeMark = "CLUSTERNODE_CLUSTERTEST"

// init makes a node of a test program that was started as one. Nothing else of the program may have run by then, not even TestMain.
func init() {
	parent, err := strconv.Atoi(os.Getenv(nodeMark))
	if err != nil {
		return
	}
	if err := serveNode(parent, os.Args[1:]); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	os.Exit(0)
}

// serveNode serves until somebody ends the node, or the test program is gone.
func serveNode(parent int, directives []string) error {
	cfg := config.New()
	if _, err := cfg.Load(directives, strings.NewReader("")); err != nil {
		return err
	}
	cpus.Reserve(cfg.EventLoops())
	level, _ := redislog.ParseLevel(cfg.String("loglevel")) // Load has checked it
	c := &cuts{dir: cfg.String("dir"), conns: map[syscall.RawConn]int{}}
	news, stop := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(news, cutsSign)
	signal.Notify(stop, syscall.SIGTERM)
	if err := c.read(); err != nil {
		return err
	}
	s, err := server.New(server.Options{Config: cfg, Log: redislog.New(redislog.Options{Level: level, Out: os.Stdout}), DialControl: c.control})
	if err != nil {
		return err
	}
	s.Start()
	alive := time.NewTicker(time.Second)
	defer alive.Stop()
	for {
		select {
		case <-news:
			if err := c.read(); err != nil {
				return err
			}
		case <-stop:
			go func() { _ = s.Shutdown(server.ShutdownFlags{}) }() // it has logged why it goes on
		case <-alive.C:
			if os.Getppid() != parent {
				return fmt.Errorf("the test process has exited")
			}
		case <-s.Done():
			return s.Err()
		}
	}
}
