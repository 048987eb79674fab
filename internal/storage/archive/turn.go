package archive

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/storage/archive/store"
)

// claimLife is for how long the claim of a node that has failed keeps the others waiting.
const claimLife = time.Minute

// turn lets one node of a lineage at a time take a routine base snapshot. A claim is an object that is named after its
// time. It only spreads the load: nothing breaks if two nodes both get the turn.
type turn struct {
	store   store.Store
	lineage string
}

func (t turn) prefix() string { return t.lineage + "/turn/" }

// claims returns those that have not expired, and deletes the others.
func (t turn) claims(ctx context.Context) (live []string, err error) {
	var expired []string
	for o, err := range t.store.List(ctx, t.prefix(), "") {
		if err != nil {
			return nil, err
		}
		digits, _, _ := strings.Cut(strings.TrimPrefix(o.Name, t.prefix()), "-")
		if at, err := strconv.ParseInt(digits, 10, 64); err == nil && time.Since(time.UnixMilli(at)).Abs() < claimLife {
			live = append(live, o.Name)
		} else if err == nil {
			expired = append(expired, o.Name)
		}
	}
	_ = t.store.Delete(ctx, expired...) // the retention reports a store that refuses deletions
	return live, nil
}

// take calls f, unless another node has claimed the turn at the same time.
func (t turn) take(ctx context.Context, f func() error) error {
	var own []string
	claim := func() error {
		own = append(own, fmt.Sprintf("%s%d-%s", t.prefix(), time.Now().UnixMilli(), randomID()))
		return t.store.Put(ctx, own[len(own)-1], []byte("\n"))
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = t.store.Delete(ctx, own...) // they expire
	}()
	if err := claim(); err != nil {
		return err
	}
	if live, err := t.claims(ctx); err != nil || len(live) > 0 && slices.Min(live) != own[0] {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- f() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(claimLife / 3):
			_ = claim() // f reports a store that fails
		}
	}
}
