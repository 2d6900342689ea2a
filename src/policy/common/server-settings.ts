/**
 * Accompanies each request for a setting that protects segments. A container keeps the environment that it was
 * created with, so after an edit of its env file and `docker start`, the orphan sweep would still delete.
 */
export const RECREATE_CONTAINER = 'A container must be recreated to apply a setting.';
