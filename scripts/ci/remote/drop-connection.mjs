// Relays a request to ssh. For an installation, it withholds the last byte and kills ssh once the
// file $DROP_AFTER has been replaced, so the host is left with only some of its copies repaired.
import { spawn } from 'node:child_process';
import { statSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';

const [program, ...args] = process.argv.slice(2);
const request = await buffer(process.stdin);
const inode = () => statSync(process.env.DROP_AFTER).ino;
const original = inode();
const ssh = spawn(program, args, { stdio: ['pipe', 'inherit', 'inherit'] });
ssh.on('exit', (status) => process.exit(status ?? 255));
if (request.includes('"kind":"install"')) {
  ssh.stdin.write(request.subarray(0, -1));
  setInterval(() => inode() !== original && ssh.kill('SIGKILL'), 20);
} else ssh.stdin.end(request);
