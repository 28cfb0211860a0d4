import typescript from 'typescript-eslint';

export default [
  { ignores: ['target', 'eslint.config.mjs'] },
  ...typescript.configs.recommendedTypeChecked,
  { languageOptions: { parserOptions: { projectService: true } }, rules: { eqeqeq: 'error' } },
];
