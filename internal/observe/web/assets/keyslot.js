// Maps a key to its hash slot, as CLUSTER KEYSLOT does.

export const slotCount = 16384;

// hashTag returns the text between the first "{" and the next "}". If that is empty, the whole key is hashed.
export function hashTag(key) {
  const open = key.indexOf('{');
  const close = key.indexOf('}', open + 1);
  return open < 0 || close < 0 ? '' : key.slice(open + 1, close);
}

// keySlot computes CRC16/XMODEM over UTF-8.
export function keySlot(key) {
  let crc = 0;
  for (const byte of new TextEncoder().encode(hashTag(key) || key)) {
    crc ^= byte << 8;
    for (let bit = 0; bit < 8; bit++) crc = (crc << 1 ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return crc % slotCount;
}
