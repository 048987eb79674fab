package main

import (
	"bytes"
	"context"
	"errors"
	"os"

	"clusternode/config"
	"clusternode/internal/datasafety/damage/rejoin"
	"clusternode/internal/redislog"
)

// serveOrRejoin runs the server, and runs it again after the autopilot has set damaged files aside.
func (n *node) serveOrRejoin(reload func() error) error {
	defer func() {
		if n.pidFile != "" {
			n.log.Notice("Removing the pid file.")
		}
	}()
	for {
		err := n.serve()
		if !n.rejoins(err) {
			return err
		}
		switch err := n.setAside(err); {
		case errors.Is(err, context.Canceled):
			n.tellSupervisor(n.super.Stopping())
			return nil
		case err != nil:
			return err
		}
		if err := reload(); err != nil {
			return err
		}
	}
}

// rejoins reports whether the process goes on after its server has ended with err.
func (n *node) rejoins(err error) bool { return !n.signaled && rejoin.Applies(n.cfg, err) }

// setAside waits until the damaged files are set aside. After a signal, it returns context.Canceled.
func (n *node) setAside(cause error) error {
	n.writePIDFile()
	n.announceReady()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	done := make(chan error, 1)
	go func() {
		done <- rejoin.Run(ctx, rejoin.Options{
			Config: n.cfg, Log: n.log, Cause: cause,
			Waiting: func(status string) { _ = n.super.Waiting(status) }, // the log has it too
		})
	}()
	select {
	case err := <-done:
		return err
	case sig := <-n.signals:
		n.log.Warning("Received %s scheduling shutdown...", signalName(sig))
		cancel()
		<-done
		return context.Canceled
	}
}

// reload reads the configuration again. The previous one has the hooks and the shared settings of the server that
// failed.
func (n *node) reload(workDir string, args []string, stdin []byte) error {
	_ = os.Chdir(workDir) // only relative paths need it, and Load reports those
	cfg := config.New()
	if _, err := cfg.Load(args, bytes.NewReader(stdin)); err != nil {
		return err
	}
	if err := enterDir(cfg); err != nil {
		return err
	}
	n.log.Close()
	n.cfg, n.log = cfg, redislog.FromSettings(cfg, os.Stdout, "")
	n.log.SetRole(redislog.Primary)
	return nil
}
