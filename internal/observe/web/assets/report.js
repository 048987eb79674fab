// Follows a reading that the server makes in the background, such as the list of indexes.

import {poll} from './poll.js';

// watchReport passes each reply of read to show, as {running, time, result, error}. It returns a function that stops it.
// An ended session needs no handling here, because the poll of the state notices it.
export function watchReport(read, show) {
  return poll(read, report => {
    show(report);
    return report.running ? 300 : 5000;
  }, error => {
    show({error: error.message});
    return 5000;
  });
}
