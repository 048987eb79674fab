// Repeats a request while the tab is visible.

// poll calls read, and passes its result to onResult or its error to onError. Each returns the milliseconds until the
// next call. Neither is called after the returned function has stopped the polling.
export function poll(read, onResult, onError) {
  let timer, busy = false, stopped = false;

  async function run() {
    clearTimeout(timer);
    if (busy || document.hidden) return;
    busy = true;
    const handle = await read().then(result => () => onResult(result), error => () => onError(error));
    busy = false;
    if (stopped) return;
    let delay = 1000; // if the handler throws
    try {
      delay = handle();
    } finally {
      if (!stopped) timer = setTimeout(run, delay);
    }
  }

  document.addEventListener('visibilitychange', run);
  run();
  return () => {
    stopped = true;
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', run);
  };
}
