package profile

import "slices"

// EditNodes changes the addresses of a profile, as SetPassword does its password. It reads the file again, because
// another command may have changed it.
func EditNodes(path string, edit func(nodes []string) []string) (changed bool, err error) {
	if err := checkRegular(path); err != nil {
		return false, err
	}
	p, err := Read(path)
	if err != nil {
		return false, err
	}
	nodes := edit(p.Nodes)
	if slices.Equal(nodes, p.Nodes) {
		return false, nil
	}
	return true, setKey(path, "nodes", nodes...)
}
