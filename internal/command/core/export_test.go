package core

// These names are for the tests in package core_test, which need the families.

const FewReady = fewReady

var (
	DocByName    = docByName
	ParseDocArgs = parseDocArgs
	LegacyRange  = (*Spec).legacyRange
)
