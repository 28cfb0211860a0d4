// @ts-check
// A leading hyphen excludes a word from the search, so a flag such as --dry-run would find nothing.
const query = /** @type {HTMLInputElement} */ (document.querySelector('.md-search__input'));
query.addEventListener('input', () => {
  query.value = query.value.replace(/(^|\s)--(?=\w)/g, '$1');
});
