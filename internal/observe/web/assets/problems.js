// The findings of `clusternode cluster check`, with the commands that repair them.

import {badge, byId, h, render} from './dom.js';
import {count} from './format.js';
import {pager} from './pager.js';

const pages = pager('problems-pager', 5, 'problems', draw);
let problems = [];
let feedback = null; // {command, text}, shown on the button that was just pressed
let feedbackTimer;

// The Clipboard API is missing on plain HTTP, except on loopback addresses.
async function copy(command, code) {
  let text = 'Copied';
  try {
    await navigator.clipboard.writeText(command);
  } catch {
    getSelection().selectAllChildren(code);
    if (!document.execCommand('copy')) text = 'Selected';
  }
  feedback = {command, text};
  draw();
  clearTimeout(feedbackTimer);
  feedbackTimer = setTimeout(() => {
    feedback = null;
    draw();
  }, 2000);
}

const commandLine = command => h('div', {class: 'command', key: command},
  h('code', null, command),
  h('button', {type: 'button', 'aria-live': 'polite', onclick: event => copy(command, event.currentTarget.previousSibling)},
    feedback?.command === command ? feedback.text : 'Copy'));

function draw() {
  const warnings = problems.filter(problem => problem.warning).length;
  const errors = problems.length - warnings;
  byId('problems-card').hidden = problems.length === 0;
  render(byId('problems-count'), [errors && count(errors, 'problem'), warnings && count(warnings, 'warning')].filter(Boolean).join(', '));
  // The text is no part of the key, because it can contain numbers that change.
  render(byId('problems'), pages.select(problems).map(problem => h('li', {key: `${problem.kind} ${problem.commands}`},
    problem.warning ? badge('warning', 'Warning') : badge('bad', 'Problem'),
    h('div', null, (problem.steps ?? [problem])
      .map(step => [h('p', null, step.text), step.commands.map(commandLine)])))));
}

export function showProblems({state}) {
  problems = [...state.problems].sort((a, b) => a.warning - b.warning);
  draw();
}
