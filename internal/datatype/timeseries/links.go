package timeseries

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/series"
)

// liveSource returns the source of the series at k, if that has a rule for it.
func liveSource(c *core.Ctx, k *core.Key, s series.Series) (name []byte, ok bool) {
	if name, ok = s.Source(); !ok {
		return nil, false
	}
	v, ok := c.PeekLinked(k, name, Type)
	return name, ok && series.View(v).RuleFor(k.Bytes) >= 0
}

// liveRules returns the indexes of the rules whose destinations have k as their source.
func liveRules(c *core.Ctx, k *core.Key, s series.Series) (live []int) {
	for i := range s.RuleCount() {
		dest, _ := s.Rule(i)
		if v, ok := c.PeekLinked(k, dest, Type); ok && series.View(v).HasSource(k.Bytes) {
			live = append(live, i)
		}
	}
	return live
}

// expireLinked deletes the expired keys that k links to. A write must do so before it depends on liveSource or liveRules,
// because those keys still exist for replicas.
func expireLinked(c *core.Ctx, k *core.Key) {
	var others []core.Key
	for _, name := range c.LinkedNames(c.Spec, k) {
		if other, ok := c.Linked(k, bytes.Clone(name)); ok {
			others = append(others, other)
		}
	}
	for i := range others {
		core.Touched(c, &others[i])
	}
}

// openDestination opens the destination of a rule unless the rule is stale, and resolves its key into k.
func openDestination(c *core.Ctx, source *core.Key, name []byte, k *core.Key) (e series.Editor, ok bool) {
	if *k, ok = c.Linked(source, name); !ok {
		return e, false
	}
	e, err := open(c, k)
	return e, err == nil && e.HasSource(source.Bytes)
}

// removeRule removes a rule from its source only.
func removeRule(c *core.Ctx, source *core.Key, dest []byte) {
	if b, _, ok := c.TryOpenValue(source, Type); ok {
		Type.Links.Remove(b, dest)
	}
}
