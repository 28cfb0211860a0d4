// The project's rules, and typescript-eslint's strict ones, which need the generated types: 'npm run lint' makes them.
import typescript from 'typescript-eslint';
import project from '../../eslint.config.mjs';

export default [
  { ignores: ['target', 'src/generated', 'eslint.config.mjs'] },
  ...project.filter((part) => part.rules).map((part) => ({ ...part, files: ['**/*.ts', '**/*.mts'] })),
  ...typescript.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      // The compiler finds uses that come too early; those in closures are sound.
      'no-use-before-define': 'off',
      // Its fix would make public signatures depend on their default values.
      '@typescript-eslint/no-unnecessary-type-annotations': 'off',
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true }],
      '@typescript-eslint/no-confusing-void-expression': ['error', { ignoreArrowShorthand: true }],
      '@typescript-eslint/no-floating-promises': [
        'error',
        { allowForKnownSafeCalls: [{ from: 'package', package: 'node:test', name: 'test' }] },
      ],
    },
  },
  // Tests pass bad input `as never`.
  { files: ['test/**'], rules: { '@typescript-eslint/no-unsafe-never': 'off' } },
  {
    files: ['src/**/*.ts'],
    rules: {
      'no-restricted-globals': [
        'error',
        ...['performance', 'setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate'].map(
          (name) => ({ name, message: 'Use clock.ts, which ignores fake timers.' }),
        ),
      ],
    },
  },
];
