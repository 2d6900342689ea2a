// Builds a Debian package from the /usr tree and the documentation that Debian requires.
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, rmSync } from 'node:fs';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { manifest, root, sourceDate } from '../source.mjs';
import { licenses, put, settleTree, write } from './tree.mjs';

const MAINTAINER = 'The malachi-kit authors <malachi-kit@localhost.localdomain>';
/** The shared libraries that Node needs, with their minimum versions. */
const DEPENDS = 'libatomic1 (>= 4.8), libc6 (>= 2.28), libgcc-s1 (>= 4.3), libstdc++6 (>= 8)';

/** @param work contains the `usr` tree to install, without the Debian documentation. */
export async function makeDeb(path, architecture, work, isQuick) {
  const usr = `${work}/usr`;
  const man = `${usr}/share/man/man1`;
  for (const name of readdirSync(man)) {
    write(`${man}/${name}.gz`, zipped(readFileSync(`${man}/${name}`)));
    rmSync(`${man}/${name}`);
  }
  const doc = `${usr}/share/doc/malachi`;
  write(`${doc}/copyright`, licenses());
  write(`${doc}/changelog.gz`, zipped(changelog()));
  put(`${root}scripts/package/debian/lintian-overrides`, `${usr}/share/lintian/overrides/malachi`);
  settleTree(usr);
  write(`${work}/DEBIAN/control`, control(architecture, usr));
  write(`${work}/DEBIAN/md5sums`, md5sums(work));
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(sourceDate()) };
  const packing = isQuick ? ['-Zgzip', '-z1'] : ['-Zxz', '-z1', '--threads-max=1'];
  const args = ['--root-owner-group', ...packing, '--build', work, path];
  await promisify(execFile)('dpkg-deb', args, { env });
}

function zipped(text) {
  return gzipSync(text, { level: 9 });
}

function control(architecture, usr) {
  const kib = execFileSync('du', ['-sk', '--apparent-size', usr], { encoding: 'utf8' });
  return `Package: malachi
Version: ${manifest.version}
Architecture: ${architecture}
Maintainer: ${MAINTAINER}
Installed-Size: ${parseInt(kib, 10)}
Depends: ${DEPENDS}
Section: admin
Priority: optional
Description: offline inspection and repair of Malachi log segments
 Tells what segment files of a Malachi log hold and what a node would do to
 them, compares the copies of several nodes, brings copies down to their
 recorded end, and saves whole records out of damaged files.
 .
 The command is one executable: no Node.js is needed beside it.
`;
}

function changelog() {
  const date = new Date(sourceDate() * 1000).toUTCString().replace('GMT', '+0000');
  return `malachi (${manifest.version}) unstable; urgency=medium

  * Release ${manifest.version}. See CHANGELOG.md in the source for details.

 -- ${MAINTAINER}  ${date}
`;
}

function md5sums(work) {
  const files = readdirSync(`${work}/usr`, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(work.length + 1));
  return execFileSync('md5sum', files.sort(), { cwd: work });
}
