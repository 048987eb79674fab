package timeseries

import (
	"strings"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/sketch"
	"clusternode/internal/datatype/timeseries/series"
	"clusternode/internal/encoding/argscan"
	"clusternode/resp"
)

func info(c *core.Ctx) error {
	if len(c.Args) > 3 {
		return sketch.WrongArity(c)
	}
	k := &c.Keys[0]
	entry := c.Read(k)
	if !entry.Exists() {
		return errMissing
	}
	v, ok := sketch.In(k, entry, Type)
	if !ok {
		return errWrongType
	}
	s := series.View(v)
	_, debug := argscan.After(words(c.Args[2:]), "DEBUG")
	if debug {
		c.W.Map(16)
	} else {
		c.W.Map(14)
	}
	replyStorage(c, s)
	c.W.SimpleString("labels")
	beginPairs(c.W, s.LabelCount())
	for name, value := range s.Labels() {
		if c.W.Proto != 3 {
			c.W.Array(2)
		}
		c.W.Bulk(name)
		c.W.Bulk(value)
	}
	replyLinks(c, k, s)
	sketch.Field(c, "ignoreMaxTimeDiff", s.Settings().IgnoreTime)
	c.W.SimpleString("ignoreMaxValDiff")
	c.W.Double(s.Settings().IgnoreValue)
	if debug {
		c.W.SimpleString("keySelfName")
		c.W.Bulk(k.Bytes)
		replyChunks(c, s)
	}
	return nil
}

// beginPairs begins a map, which in RESP2 is an array of arrays.
func beginPairs(w *resp.Writer, n int) {
	if w.Proto == 3 {
		w.Map(n)
	} else {
		w.Array(n)
	}
}

func replyStorage(c *core.Ctx, s series.Series) {
	settings := s.Settings()
	count, first := s.Retained()
	last, _ := s.Last()
	sketch.Field(c, "totalSamples", count)
	sketch.Field(c, "memoryUsage", s.Bytes())
	sketch.Field(c, "firstTimestamp", first)
	sketch.Field(c, "lastTimestamp", last.Time)
	sketch.Field(c, "retentionTime", settings.Retention)
	sketch.Field(c, "chunkCount", s.ChunkCount())
	sketch.Field(c, "chunkSize", settings.ChunkSize)
	c.W.SimpleString("chunkType")
	c.W.SimpleString(encodingName(settings))
	c.W.SimpleString("duplicatePolicy")
	if settings.Policy == series.PolicyNone {
		c.W.Null()
	} else {
		c.W.SimpleString(policyNames[settings.Policy])
	}
}

func replyLinks(c *core.Ctx, k *core.Key, s series.Series) {
	c.W.SimpleString("sourceKey")
	if source, ok := liveSource(c, k, s); ok {
		c.W.Bulk(source)
	} else {
		c.W.Null()
	}
	c.W.SimpleString("rules")
	live := liveRules(c, k, s)
	beginPairs(c.W, len(live))
	for _, i := range live {
		dest, r := s.Rule(i)
		if c.W.Proto == 3 {
			c.W.Bulk(dest)
			c.W.Array(3)
		} else {
			c.W.Array(4)
			c.W.Bulk(dest)
		}
		c.W.Int(r.Duration)
		c.W.SimpleString(strings.ToUpper(r.Kind.String()))
		c.W.Int(r.Align)
	}
}

func replyChunks(c *core.Ctx, s series.Series) {
	c.W.SimpleString("Chunks")
	c.W.Array(s.ChunkCount())
	for chunk := range s.Chunks() {
		var perSample float32
		if chunk.Samples == 0 {
			chunk.First, chunk.Last = -1, -1
		} else {
			perSample = float32(chunk.Size) / float32(chunk.Samples)
		}
		c.W.Map(5)
		sketch.Field(c, "startTimestamp", chunk.First)
		sketch.Field(c, "endTimestamp", chunk.Last)
		sketch.Field(c, "samples", chunk.Samples)
		sketch.Field(c, "size", chunk.Size)
		c.W.SimpleString("bytesPerSample")
		c.W.Double(float64(perSample))
	}
}
