package cli

import (
	"clusternode/internal/admin/savings"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

// printCompression prints the saving of value-compression for keys that take so many bytes. advice says how to turn it
// on.
func printCompression(out *printer, r *savings.Report, bytes int64, advice string) {
	if r == nil {
		return
	}
	out.verbatim("")
	switch {
	case r.CompressedKeys > 0:
		out.sayf("value-compression saves %s, or %s of the keys' plain size, in %s.", topology.FormatBytes(r.Saved),
			percentOf(r.Saved, bytes+r.Saved), errtext.Count(int(r.CompressedKeys), "key"))
	case r.Estimated == nil && r.Omitted == "":
		out.sayf("value-compression is on, and no value is compressed.")
	}
	subject := "value-compression"
	if r.CompressedKeys > 0 {
		subject = "On the other nodes, it"
	}
	switch {
	case r.Omitted != "":
		out.sayf("The saving of value-compression is not shown, because %s.", r.Omitted)
	case r.Estimated == nil:
	case r.Pays:
		out.sayf("%s would save about %s, or %s of the keys' memory, if the values are idle. %s", subject,
			topology.FormatBytes(*r.Estimated), percentOf(*r.Estimated, bytes), advice)
	default:
		out.sayf("%s would save too little to be worth its CPU time.", subject)
	}
}
