// node print-api.js DIRECTORY: prints the public API of the npm package in that directory.
import { publicApi } from './public-api.js';

console.log(publicApi(process.argv[2] ?? '.').join('\n'));
