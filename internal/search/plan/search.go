package plan

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/search/highlight"
	"clusternode/internal/search/index"
	"clusternode/internal/search/query"
	"clusternode/internal/search/request"
	"clusternode/internal/search/schema"
)

// maxItems limits the fields of RETURN, HIGHLIGHT and SUMMARIZE, and the filters.
const maxItems = 4096

func (p *Plan) search() error {
	r, err := request.ParseSearch(p.Args)
	switch {
	case err != nil:
		return err
	case r.Count > p.MaxResults:
		return fmt.Errorf("LIMIT exceeds maximum of %d (search-max-search-results)", p.MaxResults)
	case r.Offset > p.MaxResults:
		return fmt.Errorf("OFFSET exceeds maximum of %d (search-max-search-results)", p.MaxResults)
	case len(r.Return)+len(r.Filters)+len(r.GeoFilters) > maxItems:
		return fmt.Errorf("RETURN, FILTER and GEOFILTER may name at most %d fields", maxItems)
	}
	p.Search = r
	s, err := p.selectMain(&r.Common)
	if err != nil {
		return err
	}
	if r.Count > 0 {
		s.Offset = r.Offset
		s.Count = r.Count
	}
	s.Scores = r.WithScores
	if err := p.addFilters(s.Query); err != nil {
		return err
	}
	distances := s.Query.Distances()
	if s.Sort, err = p.order(s.Query, distances); err != nil {
		return err
	}
	if r.ExplainScore {
		p.Columns = append(p.Columns, Column{Origin: Explanation})
	}
	if r.WithPayloads {
		p.Columns = append(p.Columns, Column{Origin: Payload})
	}
	switch {
	case r.NoContent:
		return nil
	case r.Return == nil:
		p.returnAll(s.Sort, distances)
	default:
		p.returnListed(distances)
	}
	return p.addStyles(s)
}

func (p *Plan) addFilters(q *query.Query) error {
	var conditions []query.Node
	for _, f := range p.Search.Filters {
		condition, err := query.ParseRange(p.Def, p.Dialect, f.Field, f.Min, f.Max)
		if err != nil {
			return err
		}
		conditions = append(conditions, condition)
	}
	for _, f := range p.Search.GeoFilters {
		condition, err := query.ParseRadius(p.Def, p.Dialect, f.Field, f.Lon, f.Lat, f.Radius, f.Unit)
		if err != nil {
			return err
		}
		conditions = append(conditions, condition)
	}
	restrict(q, conditions...)
	return nil
}

func (p *Plan) order(q *query.Query, distances []string) (index.Sort, error) {
	r := p.Search
	switch {
	case r.SortBy == "" && r.Count == 0:
		return index.Sort{By: index.ByKey}, nil // a count needs no scores
	case r.SortBy == "" && q.KNN != nil && !r.WithScores:
		return index.Sort{By: index.ByDistance}, nil
	case r.SortBy == "":
		return index.Sort{By: index.ByScore}, nil
	}
	for _, name := range []string{r.SortBy, strings.TrimPrefix(r.SortBy, "@")} {
		if i := slices.Index(distances, name); i >= 0 {
			return index.Sort{By: index.ByDistance, Index: i, Descending: r.Descending}, nil
		}
		if i := p.Def.FieldIndex(name); i >= 0 {
			if p.Def.Fields[i].Type == schema.Vector {
				return index.Sort{}, errors.New("SORTBY does not support VECTOR fields. Sort by a distance instead")
			}
			return index.Sort{By: index.ByField, Index: i, Descending: r.Descending}, nil
		}
	}
	return index.Sort{}, unknownProperty(r.SortBy)
}

func unknownProperty(name string) error {
	return fmt.Errorf("Property `%.128s` not loaded nor in schema", name) //lint:ignore ST1005 Redis' words
}

// returnAll adds the columns of a search without RETURN: the distances, the sort field and the rest.
func (p *Plan) returnAll(order index.Sort, distances []string) {
	for i, name := range distances {
		p.Columns = append(p.Columns, Column{Origin: Distance, Name: name, Index: i})
	}
	if order.By == index.ByField {
		name := p.Def.Fields[order.Index].Name
		p.Columns = append(p.Columns, Column{Origin: Text, Name: name, Identifier: name})
	}
	p.Columns = append(p.Columns, Column{Origin: AllFields})
}

// returnListed adds the columns of RETURN. As in Redis, distances come first, and each name once.
func (p *Plan) returnListed(distances []string) {
	stored := make([]Column, 0, len(p.Search.Return))
	seen := map[string]bool{}
	for _, item := range p.Search.Return {
		if seen[item.As] {
			continue
		}
		seen[item.As] = true
		if i := slices.Index(distances, item.Identifier); i >= 0 {
			p.Columns = append(p.Columns, Column{Origin: Distance, Name: item.As, Index: i})
		} else if item.Identifier == keyName {
			p.Columns = append(p.Columns, Column{Origin: Key, Name: item.As})
		} else {
			stored = append(stored, Column{Origin: Text, Name: item.As, Identifier: item.Identifier})
		}
	}
	p.Columns = append(p.Columns, stored...)
}

func (p *Plan) addStyles(s *Selection) error {
	r := p.Search
	switch {
	case r.Highlight == nil && r.Summarize == nil:
		return nil
	case p.Def.NoHighlight:
		return errors.New("HIGHLIGHT and SUMMARIZE need an index without NOOFFSETS and NOHL")
	case p.Def.On == schema.JSON && (r.Return == nil || p.Dialect >= 3):
		return errors.New("HIGHLIGHT/SUMMARIZE is not supported with JSON indexes, except with RETURN in dialects 1 and 2")
	}
	newStyle := p.styleMaker(s)
	p.Styles = map[string]*highlight.Style{}
	if o := r.Highlight; o != nil {
		err := p.eachStyle(o.Fields, newStyle, func(style *highlight.Style) {
			style.Open = o.Open
			style.Close = o.Close
		})
		if err != nil {
			return err
		}
	}
	if o := r.Summarize; o != nil {
		return p.eachStyle(o.Fields, newStyle, func(style *highlight.Style) {
			style.Fragments = o.Fragments
			style.Words = o.Words
			style.Separator = o.Separator
		})
	}
	return nil
}

// styleMaker returns a function that makes a field's style, which so far only knows what the query matches.
func (p *Plan) styleMaker(s *Selection) func(field int) *highlight.Style {
	matches, runs := index.Highlighter(p.Def, s.Query, s.Language), index.HighlightedRuns(p.Def, s.Query, s.Language)
	return func(field int) *highlight.Style {
		return &highlight.Style{
			Matches:   func(word string) bool { return matches(field, word) },
			SplitsCJK: p.Def.MayHaveCJK(),
			Runs:      runs(field),
		}
	}
}

// eachStyle calls set for the returned TEXT fields with these names, or for all if there are none.
func (p *Plan) eachStyle(names []string, newStyle func(field int) *highlight.Style, set func(*highlight.Style)) error {
	if len(names) > maxItems {
		return fmt.Errorf("HIGHLIGHT and SUMMARIZE may name at most %d fields", maxItems)
	}
	for _, name := range names {
		if p.Def.FieldIndex(name) < 0 {
			return fmt.Errorf("%s `%.128s`: it is not in the schema", "No such property", name)
		}
	}
	for i := range p.Def.Fields {
		field := &p.Def.Fields[i]
		wanted := len(names) == 0 || slices.Contains(names, field.Name)
		if !wanted || field.Type != schema.Text {
			continue
		}
		for _, column := range p.Columns {
			name := column.Name
			if column.Origin == AllFields {
				name = field.Path
			} else if column.Identifier != field.Name && column.Identifier != field.Path {
				continue
			}
			if p.Styles[name] == nil {
				p.Styles[name] = newStyle(i)
			}
			set(p.Styles[name])
		}
	}
	return nil
}
