package keyspace

import "clusternode/object"

// linkListener is told of the keys that a value links to (datatype.Linker) when that value is stored or removed as a
// whole. A reply about such a key may depend on the value. The fields are constant after Start.
type linkListener struct {
	wanted func() bool
	tell   func(db int, name []byte)
}

// reportLinks is called while the entry's value is complete.
func (p *Part) reportLinks(e Entry) {
	if e.Type() == object.TypeRegistered {
		p.reportRegisteredLinks(e)
	}
}

func (p *Part) reportRegisteredLinks(e Entry) {
	l, t := &p.db.ks.links, e.Registered()
	if t == nil || t.Links == nil || l.tell == nil || !l.wanted() || !p.db.expiry.served.Load() {
		return
	}
	v, _ := p.ValueOf(e, t)
	for _, name := range t.Links.Append(nil, v) {
		l.tell(p.db.index, name)
	}
}
