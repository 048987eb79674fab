package server

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEventOfAReturnedAckSourceIsIgnored(t *testing.T) {
	l := &loop{acks: borrowedAcks{list: make([]ackSource, 1)}}
	for index := range int32(2) {
		require.NotPanics(t, func() { l.readAcks(index) })
	}
}
