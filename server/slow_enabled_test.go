//go:build integration || race

package server

func init() { runsSlowTests = true }
