// Preload with `node --require` to keep the name of this machine out of a recording.
require('node:os').hostname = () => 'recorder';
require('node:module').syncBuiltinESMExports();
