// The client of the JSON API. URLs are relative, so that the page works behind a proxy with a path prefix.

import {stored} from './storage.js';

const timeout = 6000; // The server waits up to 5 s for its first poll.
const loginTimeout = 15000;

// Behind a proxy, several clusters can share an origin.
const token = stored('sessionStorage', `clusternode.token ${location.pathname}`);

// APIError has the HTTP status, or 0 if there was no usable reply.
export class APIError extends Error {
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

// request returns {data, etag}, or null if the resource still has the given ETag.
async function request(method, path, {body, etag, limit = timeout} = {}) {
  const headers = {};
  if (token.get()) headers.Authorization = `Bearer ${token.get()}`;
  if (etag) headers['If-None-Match'] = etag;
  if (body) headers['Content-Type'] = 'application/json';

  let response, text;
  try {
    response = await fetch(`api/v1/${path}`, {
      method, headers, body: body && JSON.stringify(body), cache: 'no-store', signal: AbortSignal.timeout(limit),
    });
    text = await response.text();
  } catch {
    throw new APIError(0, 'The node that serves this page does not reply.');
  }
  if (response.status === 304 || response.status === 204) return null;

  let data = null;
  try {
    data = JSON.parse(text);
  } catch {} // A proxy may reply with HTML.
  if (!response.ok) throw new APIError(response.status, data?.error || `The server replied with HTTP status ${response.status}.`);
  if (!data) throw new APIError(0, 'The reply of the server is not JSON.');
  return {data, etag: response.headers.get('ETag')};
}

export const hasToken = () => token.get() !== null;
export const forgetToken = () => token.set(null);

// readSession returns {user, anonymous}, or null if a login is required.
export async function readSession() {
  try {
    return (await request('GET', 'session')).data;
  } catch (error) {
    if (error.status === 401) return null;
    throw error;
  }
}

export async function logIn(user, password) {
  const {data} = await request('POST', 'session', {body: {user, password}, limit: loginTimeout});
  token.set(data.token);
  return {user: data.user, anonymous: false};
}

// logOut forgets the token at once, even if the server cannot be told.
export function logOut() {
  const told = request('DELETE', 'session').catch(() => {});
  forgetToken();
  return told;
}

export const readState = etag => request('GET', 'state', {etag});
export const readSlots = async metric => (await request('GET', `slots?metric=${metric}`)).data;
export const readIndexes = async () => (await request('GET', 'indexes')).data;
export const readMemory = async () => (await request('GET', 'memory')).data;
export const sampleMemory = async () => (await request('POST', 'memory', {body: {}})).data;
