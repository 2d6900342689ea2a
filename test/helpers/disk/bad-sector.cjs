// Preload with --require. Reads of the 4 KiB sector at BAD_POSITION of the file BAD_FILE (inode:mtime) fail with EIO.
const fs = require('node:fs');

const { readSync } = fs;
const start = Number(process.env.BAD_POSITION);

fs.readSync = (fd, buffer, offset, length, position) => {
  const { ino, mtimeMs } = fs.fstatSync(fd);
  const overlaps = position < start + 4096 && position + length > start;
  if (!overlaps || `${ino}:${mtimeMs}` !== process.env.BAD_FILE)
    return readSync(fd, buffer, offset, length, position);
  if (position < start) return readSync(fd, buffer, offset, start - position, position);
  throw Object.assign(new Error('EIO: i/o error, read'), {
    code: 'EIO',
    errno: -5,
    syscall: 'read',
  });
};
require('node:module').syncBuiltinESMExports();
