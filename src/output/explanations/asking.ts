import { METADATA_LINE } from '../command-line.js';
import { code, type ExplanationGroup } from './explanation.js';

/** What there is to know of asking a node that runs. */
export const asking: ExplanationGroup = {
  title: 'Asking a node that runs',
  terms: [
    {
      term: 'metadata',
      aliases: ['/topic', 'dashboard', 'console'],
      summary: 'what the control plane recorded of each segment',
      what:
        'It says which segments there are, which nodes should have them, and of sealed ones how many records and bytes. ' +
        'Without it nobody knows whether copies are complete. It is not in the log roots: a node that runs tells it.',
      next: `"${METADATA_LINE}" takes it from one; --every 5m keeps it at hand for a night when none runs.`,
    },
    code(
      'ELOGIN',
      'a node refused a login or a token',
      'The name or the password is wrong, or the user is locked for some minutes after five wrong ones: wait before the ' +
        'next try. A token holds for an hour, on the node that gave it, and from the host that logged in.',
    ),
    code(
      'EROLE',
      'the user may not read the metadata',
      'An admin gives the role viewer; produce and consume are not enough.',
    ),
    code(
      'ENOTNODE',
      'what answers there is no dashboard of a node',
      'Its port is 4041, unless MALACHI_DASHBOARD_PORT says another. A proxy in front of it may want a path.',
    ),
    code(
      'ENOTOPIC',
      'a topic that could not be taken, or none at all',
      'The file was left as it was. See what the message says of the topic, or take the others alone with --topic.',
    ),
    code(
      'EBUSY',
      'a node answers, but not this',
      'It still starts, or gets too many requests. Ask it later, or another one.',
    ),
    code(
      'ESILENT',
      'a node took a request and did not answer',
      'It may be overloaded: ask another one, or give it more time with --timeout.',
      ['ECONNRESET'],
    ),
    code(
      'ECONNREFUSED',
      'no node was reached',
      'It does not run, its host is down, or a firewall is in between. Any other node that runs will do.',
      ['ETIMEDOUT', 'EPROTO'],
    ),
  ],
};
