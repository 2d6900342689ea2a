import { FETCH_COMMAND } from '../../policy/commands/command-call.js';
import { code, type ExplanationGroup } from './explanation.js';

export const metadataTerms: ExplanationGroup = {
  title: 'Fetching the metadata',
  terms: [
    {
      term: 'metadata',
      aliases: ['/topic', 'dashboard', 'console'],
      summary: "the control plane's record of every segment",
      what:
        'The metadata lists the segments, their replicas, and each sealed length and size. It ' +
        'is required to check that copies are complete. Commands read it from the Raft state ' +
        'in ra/ on each volume, so no node needs to run.',
      next:
        'Pass the volumes, which have log/ and ra/. Without ra/, fetch the metadata from a ' +
        `running node with ${FETCH_COMMAND}, and pass the file as --metadata. Add --every 5m ` +
        'to keep a recent file available for outages.',
    },
    code(
      'ELOGIN',
      'a node rejected the login or token',
      'The user name or password is wrong, or the node cannot read its user store. The reply is ' +
        'the same, so if the password is right, retry later or use another node. A token is valid ' +
        'for one hour, only on the node that issued it and from the host that logged in.',
    ),
    code(
      'EROLE',
      'the user may not read the metadata',
      'Ask an administrator for the viewer role. The produce and consume permissions are not ' +
        'enough.',
    ),
    code(
      'ENOTNODE',
      'the server is not a Malachi dashboard',
      'Check the port (4041 unless MALACHI_DASHBOARD_PORT is set). A proxy may require a ' +
        'path in the URL.',
    ),
    code(
      'ENOTOPIC',
      'a topic could not be fetched, or there are no topics',
      'The output file is unchanged. Fix the reported error, or select the other topics with ' +
        '--topic.',
    ),
    code(
      'EBUSY',
      'a node is temporarily unable to serve the request',
      'The node is starting or is receiving too many requests. Retry later or use another ' +
        'node.',
    ),
    code(
      'ESILENT',
      'a node accepted the request but did not respond',
      'The node may be overloaded. Use another node or increase --timeout.',
      ['ECONNRESET'],
    ),
    code(
      'ECONNREFUSED',
      'no node was reached',
      'The node is stopped, its host is down, or a firewall blocks the connection. Use any ' +
        'other running node.',
      ['ETIMEDOUT'],
    ),
  ],
};
