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
      'A node rejects a wrong password, and also a correct one while it cannot read its user ' +
        'store, so retry later or use another node. An API token (mlc_…) needs Malachi 0.30.0, and ' +
        'works on every node until it expires or is revoked. A session token is valid for one ' +
        'hour, only on the node that issued it and from the host that logged in.',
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
        'path in the URL. Redirects are not followed.',
    ),
    code(
      'EREQUEST',
      'a node rejected the form of a request',
      'The credentials were not checked. A proxy may have changed the request, or the node is ' +
        "newer than this malachi. Use the node's own URL, or upgrade malachi.",
    ),
    code(
      'EISOLATED',
      'a node is cut off from the control plane',
      'The node has not reached a Raft majority for over 10 seconds, so its metadata may lack ' +
        'the seals of a failover. The output file is unchanged. Ask another node. If most nodes ' +
        'are down, give their volumes to malachi metadata instead of --url. After the network ' +
        'is restored, the node can repeat this verdict for 15 seconds.',
    ),
    code(
      'ETLSREQUIRED',
      'a node began to require TLS during the fetch',
      'Run the command again. It switches to HTTPS before it sends any credentials.',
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
      'The node is starting, its broker is busy, or it is receiving too many requests. Retry ' +
        'later or use another node.',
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
