package osproc

// Aside has f done by a thread that steps aside, and waits for it.
func Aside(f func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		StepAside()
		f()
	}()
	<-done
}
