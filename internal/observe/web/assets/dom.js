// Describes elements and updates the document to match. Only what differs is touched, so focus, text selection and
// scroll positions survive an update. Strings always become text nodes, never markup.

export const byId = id => document.getElementById(id);

// h describes an element. The attribute "key" identifies it among its siblings, and "onclick" is a function.
// Children that are null, undefined, false or '' are left out.
export function h(tag, attributes, ...children) {
  const {key = '', onclick = null, ...rest} = attributes ?? {};
  return {tag, identity: `${tag} ${key}`, onclick, attributes: rest, children};
}

export const icon = name => h('span', {class: `icon ${name}`});

// badge shows a state as a shape and a word, so that it does not depend on color.
export const badge = (level, text) => h('span', {class: `badge ${level}`}, icon(level), text);

const descriptions = new WeakMap();

// render makes the children of parent match the descriptions.
export function render(parent, ...children) {
  const wanted = children.flat(Infinity).filter(child => child || child === 0);
  const unused = new Map(); // Text nodes have the identity undefined.
  for (const node of parent.childNodes) {
    const identity = descriptions.get(node)?.identity;
    if (!unused.has(identity)) unused.set(identity, []);
    unused.get(identity).push(node);
  }
  const nodes = wanted.map(child => update(unused.get(child.identity)?.shift(), child));
  for (const rest of unused.values()) rest.forEach(node => node.remove());

  let next = parent.firstChild;
  for (const node of nodes) {
    if (node === next) next = next.nextSibling;
    else if (node.isConnected && parent.moveBefore) parent.moveBefore(node, next); // It keeps the focus.
    else parent.insertBefore(node, next);
  }
}

function update(node, description) {
  if (!description.tag) {
    const text = String(description);
    if (!node) return document.createTextNode(text);
    if (node.data !== text) node.data = text;
    return node;
  }
  node ??= document.createElement(description.tag);
  const before = descriptions.get(node)?.attributes ?? {};
  for (const name in {...before, ...description.attributes}) {
    const value = description.attributes[name];
    if (value === before[name]) continue;
    if (value == null || value === false) node.removeAttribute(name);
    else node.setAttribute(name, value);
  }
  node.onclick = description.onclick;
  descriptions.set(node, description);
  render(node, description.children);
  return node;
}
