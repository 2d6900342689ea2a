import { utc } from '../../basics/timestamp.js';
import type { Fact } from '../../report-viewer/data/model.js';
import type { MetadataOrigin, Origin } from '../../operations/report/origin.js';
import { count, sentenceList, firstOf } from '../words.js';

const SHOWN_HOSTS = 8;
const MINUTE_MS = 60_000;

/** @param now the report's creation time, in milliseconds since the Unix epoch. */
export function originFacts({ cluster, nodes, metadata }: Origin, now: number): Fact[] {
  const hosts = [...new Set(nodes.map(({ node, host }) => host ?? `the host of ${node}`))];
  const names = firstOf(hosts, SHOWN_HOSTS, (rest) => `${rest} more`);
  return [
    { name: 'Cluster', text: cluster ?? 'unknown (not recorded in any log directory)' },
    { name: 'Hosts', text: `${count(nodes.length, 'node')}, read on ${sentenceList(names)}` },
    { name: 'Metadata', text: metadataText(metadata, now) },
  ];
}

function metadataText(sources: readonly MetadataOrigin[], now: number): string {
  const files = sources.filter(({ readByAgent }) => !readByAgent);
  if (files.length === sources.length) return filesText(files, now);
  const raft = `read for this report from the Raft state of ${count(sources.length - files.length, 'node')}`;
  return files.length > 0 ? `${raft}; ${filesText(files, now)}` : raft;
}

function filesText(files: readonly MetadataOrigin[], now: number): string {
  const timeOf = ({ takenAt, writtenAt }: MetadataOrigin): bigint | null => takenAt ?? writtenAt;
  if (files.some((file) => timeOf(file) === null)) return 'age unknown (read from a pipe)';
  const [oldest] = files.toSorted((a, b) => Number(timeOf(a)) - Number(timeOf(b)));
  if (!oldest) return 'not provided, so the copies were not checked for completeness';
  const name =
    files.length > 1 ? `${oldest.path}, the oldest of ${files.length} files,` : oldest.path;
  const time = Number(timeOf(oldest));
  const age = `${ageText(now - time)} (${utc(time)})`;
  return oldest.takenAt === null
    ? `${name} was written ${age}; its contents may be older`
    : `${name} was taken ${age}`;
}

function ageText(ageMs: number): string {
  const minutes = Math.trunc(ageMs / MINUTE_MS);
  if (minutes < 0) return 'on a host whose clock is ahead';
  if (minutes === 0) return 'less than a minute before this report';
  const hours = Math.trunc(minutes / 60);
  if (hours < 2) return `${count(minutes, 'minute')} before this report`;
  return `${hours < 48 ? count(hours, 'hour') : count(Math.trunc(hours / 24), 'day')} before this report`;
}
