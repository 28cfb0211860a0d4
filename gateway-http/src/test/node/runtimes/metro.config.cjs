const { join } = require('node:path');

module.exports = {
  cacheStores: [],
  maxWorkers: 1,
  transformer: { babelTransformerPath: require.resolve('@react-native/metro-babel-transformer') },
  resolver: {
    useWatchman: false,
    resolveRequest: (context, name, platform) => context.resolveRequest(context, /^expo\b/.test(name) ? join(__dirname, 'expo.js') : name, platform),
  },
};
