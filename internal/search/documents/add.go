package documents

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	hashcmd "clusternode/internal/command/hash"
	"clusternode/internal/encoding/argscan"
	"clusternode/internal/search/expr"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
	"clusternode/internal/search/text"
	"clusternode/keyspace"
	"clusternode/resp"
)

const (
	// conditionTimeout limits how long IF holds the key's slot.
	conditionTimeout = time.Second
	// nanosPerArgument estimates the time to write a name or a value.
	nanosPerArgument = 100
)

// addition has the arguments of FT.ADD.
type addition struct {
	replace, partial, noCreate bool
	condition                  *string
	// pairs has names and values, including those of the score, the language and the payload.
	pairs [][]byte
}

// costOfAdd keeps a condition off the event loops.
func costOfAdd(x *core.Ctx) int64 {
	if slices.ContainsFunc(x.Args[4:], func(arg []byte) bool { return len(arg) == 2 && strings.EqualFold(string(arg), "IF") }) {
		return int64(10 * time.Millisecond)
	}
	return hashcmd.CostOfHashes(x) + nanosPerArgument*int64(len(x.Args))
}

// parseAddition parses the arguments from the score on.
func parseAddition(def *schema.Definition, args [][]byte) (*addition, error) {
	a, s := &addition{}, argscan.Scanner[[]byte]{Rest: args[1:]}
	fail := func(format string, values ...any) { s.Fail(errtext.Phrase("ERR "+format, values...)) }
	next := func() string { return s.Next(func() { fail("An option of FT.ADD lacks its value") }) }
	// The index is made of the keys alone, so these values must be fields of the hash.
	store := func(option, field, value string) {
		if field == "" {
			fail("The index cannot store this %s. Create it with %[1]s_FIELD", option)
		}
		a.pairs = append(a.pairs, []byte(field), []byte(value))
	}
	score, err := strconv.ParseFloat(string(args[0]), 64)
	if inRange := score >= 0 && score <= 1; err != nil || !inRange {
		fail("Score must be between 0 and 1")
	}
	for s.Err == nil && !s.Accept("FIELDS") {
		switch {
		case len(s.Rest) == 0:
			fail("No field list found. It must follow FIELDS")
		case s.Accept("REPLACE"):
			a.replace = true
		case s.Accept("PARTIAL"):
			a.partial = true
		case s.Accept("NOCREATE"):
			a.noCreate = true
		case s.Accept("IF"):
			a.condition = new(next())
		case s.Accept("PAYLOAD"):
			store("PAYLOAD", def.PayloadField, next())
		case s.Accept("LANGUAGE"):
			language := next()
			if !text.KnownLanguage(language) {
				fail("Unsupported language %.32q", language)
			} else if def.LanguageField != "" || !strings.EqualFold(language, def.Language) {
				store("LANGUAGE", def.LanguageField, language)
			}
		default:
			fail("Unknown keyword `%.100s`", s.Rest[0])
		}
	}
	if len(s.Rest)%2 != 0 {
		fail("Fields must be specified in FIELD VALUE pairs")
	}
	if resets := a.partial && def.ScoreField != ""; score != def.Score || resets {
		store("SCORE", def.ScoreField, string(args[0]))
	}
	a.pairs = slices.Concat(s.Rest, a.pairs)
	return a, s.Err
}

func (c *call) add() error {
	x := c.x
	a, err := parseAddition(c.def, x.Args[3:])
	if err != nil {
		return err
	}
	k := &x.NamedKeys()[0]
	if e := core.Touched(x, k); e.Exists() && e.Type() != keyspace.TypeHash {
		return errtext.Wording(resp.ErrWrongType)
	}
	exists := c.load(k)
	switch {
	case exists && !a.replace:
		return errtext.Wording("ERR Document already exists")
	case !exists && a.noCreate:
		return errtext.Wording("ERR Document does not exist")
	case len(a.pairs) == 0 && !(exists && a.partial):
		return errtext.Wording("ERR A document needs at least one field")
	}
	if exists && a.condition != nil {
		holds, err := c.holds(*a.condition)
		if err != nil {
			return errtext.Phrase("ERR %v", err)
		}
		if !holds {
			x.W.SimpleString("NOADD")
			return nil
		}
	}
	if len(a.pairs) == 0 || hashcmd.Write(x, k, a.pairs, exists && !a.partial) {
		x.W.OK()
	}
	return nil
}

// holds evaluates a condition on the attributes of c.record.
func (c *call) holds(condition string) (bool, error) {
	var row []expr.Value
	columns := map[string]int{}
	e, err := expr.CompileGuard(condition, func(name string) (int, error) {
		if column, known := columns[name]; known {
			return column, nil
		}
		selector, err := c.attribute(name)
		columns[name] = len(row)
		row = append(row, c.record.Value(selector, 1))
		return columns[name], err
	})
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), conditionTimeout)
	defer cancel()
	v, err := e.Eval(ctx, row)
	if errors.Is(err, expr.ErrMissing) {
		return false, nil
	}
	return v.True(), err
}

func (c *call) attribute(name string) (source.Selector, error) {
	if c.def.FieldIndex(name) < 0 {
		return source.Selector{}, errtext.Phrase("Property `%.100s` not loaded nor in schema", name)
	}
	return c.source.Select(name)
}
