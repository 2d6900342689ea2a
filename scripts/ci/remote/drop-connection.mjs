// Relays a connection to ssh. It withholds the last block of an installation and kills ssh once the
// file $DROP_AFTER has been replaced, so the host is left with only some of its copies repaired.
import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';

const HEADER_BYTES = 9;
const [BLOCK, END] = Buffer.from('BE');
const [program, ...args] = process.argv.slice(2);
const inode = () => statSync(process.env.DROP_AFTER).ino;
const original = inode();
const ssh = spawn(program, args, { stdio: ['pipe', 'inherit', 'inherit'] });
ssh.on('exit', (status) => process.exit(status ?? 255));

/** Yields the greeting, and then each frame. */
async function* piecesOf(input) {
  let pending = Buffer.alloc(0);
  let hasGreeted = false;
  const nextLength = () => {
    if (!hasGreeted) return pending.indexOf('\n', 1) + 1 || Infinity;
    return pending.length < HEADER_BYTES ? Infinity : HEADER_BYTES + pending.readUInt32BE(1);
  };
  for await (const chunk of input) {
    pending = Buffer.concat([pending, chunk]);
    for (let length; (length = nextLength()) <= pending.length; hasGreeted = true) {
      yield pending.subarray(0, length);
      pending = pending.subarray(length);
    }
  }
}

let isInstalling = false;
let lastBlock;
for await (const piece of piecesOf(process.stdin)) {
  isInstalling ||= piece.includes('"kind":"install"');
  if (isInstalling && piece[0] === BLOCK) {
    if (lastBlock) ssh.stdin.write(lastBlock);
    lastBlock = piece;
  } else if (isInstalling && piece[0] === END)
    setInterval(() => inode() !== original && ssh.kill('SIGKILL'), 20);
  else ssh.stdin.write(piece);
}
ssh.stdin.end();
