import typescript from 'typescript-eslint';

export default [
  { ignores: ['eslint.config.mjs'] },
  ...typescript.configs.recommendedTypeChecked,
  { languageOptions: { parserOptions: { projectService: true } } },
];
