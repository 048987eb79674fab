//go:build !linux

package spill

import (
	"errors"
	"os"
)

func createUnnamed(string) (*os.File, error) { return nil, errors.ErrUnsupported }

// InMemory reports false: only Linux's file systems are recognized.
func InMemory(string) bool { return false }
