export function unpack(archive: string, directory: string): void;
