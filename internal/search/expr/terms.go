package expr

import "context"

// MatchedTerms is the property that matched_terms() asks Compile's caller to resolve. Its value is an
// array of up to MaxMatchedTerms words, or null.
const MatchedTerms = "\x00matched_terms"

// MaxMatchedTerms is the default and the limit for the argument of matched_terms().
const MaxMatchedTerms = 100

// matchedTerms returns the function matched_terms. As in Redis, an argument that is no positive number means the default.
func (c *compiler) matchedTerms() function {
	column, err := c.resolve(MatchedTerms)
	if err != nil {
		c.stop(err)
	}
	return function{most: 1, lazy: func(args []evaluator) evaluator {
		return func(ctx context.Context, row []Value) (Value, error) {
			terms := row[column]
			if terms.Kind != Array {
				return null, nil
			}
			if len(args) == 0 {
				return terms, nil
			}
			limit, err := args[0](ctx, row)
			if n, ok := limit.Float(); ok && n >= 1 && n < float64(len(terms.List)) {
				terms = List(terms.List[:int(n)])
			}
			return terms, err
		}
	}}
}
