/* Recognizes URLs in input, and hides their credentials. Only `--url` takes a URL, and a target can be an SSH URL. */

/** `n1://data` is a host with a doubled slash, so a scheme has no digit, dot or hyphen. S3 is the common exception. */
const OTHER_SCHEME = /^(?!ssh:|scp:)(?:[A-Za-z+]+|s3):\/\//;

/** The user of an SSH URL is no secret. Its path can have an `@`, as in `ssh://n1:2222/data/malachi@n1`. */
const SSH_PASSWORD = /(?<=\b(?:ssh|scp):\/\/)[^/:[]*:(?!\d+[:/]).*(?=@)/s;
/** A user without a password is often a token. A password that nobody encoded can contain `/` and `@`. */
const USER_INFO = /(?<=:\/\/)(?<!\b(?:ssh|scp):\/\/)(?:[^/:]*:.*|[^/]*)(?=@)/s;
/** A query can have a token or a signature. */
const QUERY = /(?<=\bhttps?:\/\/[^?#]*[?#]).+/is;

/** Replaces the credentials of a URL with `***`. Pass one word: everything up to the last `@` may be a password. */
export function maskCredentials(word: string): string {
  if (!word.includes('://')) return word;
  return word.replace(SSH_PASSWORD, '***').replace(USER_INFO, '***').replace(QUERY, '***');
}

/** Whether the text is a URL that can be neither a path nor a target: any but an SSH URL without a password. */
export function isForeignUrl(text: string): boolean {
  return OTHER_SCHEME.test(text) || maskCredentials(text) !== text;
}
