// Package browser tests the dashboard's page in headless Chromium.
//
// The tests have the build tag browser, and `.ci/browser` runs them. They use $CHROMIUM, or else chromium in PATH, and
// fail if it is missing. With SCREENSHOTS=DIR, they save images of the page there.
//
// cluster_test.go uses real processes. page_test.go uses a mock of the API for states that are hard to produce, such as
// 500 nodes. Every test fails on a console error, a violation of the content security policy, or a request to another host.
//
// Start reading at tab_test.go.
package browser
