"""MkDocs hooks for a manual that is written for GitHub."""

import posixpath
import subprocess
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from markdown.extensions.toc import nest_toc_tokens
from markdown_it import MarkdownIt
from markdown_it.token import Token
from mdit_py_plugins.anchors import anchors_plugin
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.exceptions import PluginError
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import get_toc
from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_by_name
from pygments.util import ClassNotFound

ROOT = Path(__file__).resolve().parents[2]

# MkDocs's own parser is not CommonMark: it reads nested lists, tables and headings differently from GitHub.
PARSER = MarkdownIt().enable(["table", "strikethrough"]).use(anchors_plugin, max_level=6)

# The site's files by their paths in the repository.
published: dict[str, File] = {}


def on_config(config: MkDocsConfig) -> None:
    """Derives the navigation from the headings and lists of README.md."""
    sections: list[list[Any]] = [[{"Contents": "README.md"}]]
    for opening, text in pairwise(PARSER.parse((ROOT / "docs/README.md").read_text("utf-8"))):
        if opening.type == "heading_open" and opening.tag != "h1":
            sections[int(opening.tag[1]) - 1 :] = [[]]
            sections[-2].append({text.content: sections[-1]})
        elif opening.level > 0:
            sections[-1] += [target for _, target in links([text], "README.md")]
    config.nav = sections[0] + (config.nav or [])


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds a page for each file or directory of the repository that a page links to."""
    published.clear()
    published.update({f"docs/{file.src_uri}": file for file in files if file.inclusion.is_included()})
    unread = [path for path in published if path.endswith(".md")]
    while unread:
        path = unread.pop()
        for _, target in links(PARSER.parse(published[path].content_string), path):
            if target not in published:
                content = "---\nsearch: {exclude: true}\nhide: [navigation, toc]\n---\n" + source_page(target, path)
                # Many web servers hide names that begin with a dot.
                name = f"source/{target}.md".replace("/.", "/")
                published[target] = File.generated(config, name, content=content, inclusion=InclusionLevel.NOT_IN_NAV)
                files.append(published[target])
                unread.append(target)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Leaves only the title to MkDocs's parser."""
    page.meta["tokens"] = PARSER.parse(markdown)
    return markdown.partition("\n")[0]


def on_page_content(html: str, page: Page, **_: object) -> str:
    """Renders a page and its table of contents."""
    tokens = page.meta.pop("tokens")
    path = next(path for path, file in published.items() if file is page.file)
    for link, target in links(tokens, path):
        url = urlsplit(str(link.attrs["href"]))
        link.attrs["href"] = url._replace(path=published[target].url_relative_to(page.file)).geturl()
    headings: list[Any] = []
    for index, token in enumerate(tokens):
        if token.type == "fence":
            token.type, token.content = "html_block", highlighted(token.content, token.info)
        elif token.type == "heading_open":
            name = PARSER.renderInline(tokens[index + 1].content)
            headings.append({"level": int(token.tag[1]), "id": token.attrs["id"], "name": name})
    page.toc = get_toc(nest_toc_tokens(headings))
    return PARSER.renderer.render(tokens, PARSER.options, {})


def on_post_build(config: MkDocsConfig) -> None:
    """Writes llms.txt (llmstxt.org) from README.md's index, and each page's Markdown beside its HTML."""
    site = Path(config.site_dir)
    for path, file in published.items():
        if path.startswith("docs/") and not file.generated_by and path.endswith(".md"):
            (site / file.src_uri).write_text(file.content_string, "utf-8")
    summary = " ".join((ROOT / "README.md").read_text("utf-8").split("\n\n")[1].split())
    lines = ["# Varve", "", f"> {summary}"]
    for opening, text in pairwise(PARSER.parse((ROOT / "docs/README.md").read_text("utf-8"))):
        if opening.type == "heading_open" and opening.tag != "h1":
            heading = ["", f"## {text.content}", ""]
        elif opening.level > 0:
            for _, target in links([text], "docs/README.md"):
                page = published[target]
                title = page.content_string.partition("\n")[0].removeprefix("# ")
                lines += [*heading, f"- [{title}]({page.src_uri})"]
                heading = []
    (site / "llms.txt").write_text("\n".join(lines) + "\n", "utf-8")


def links(tokens: list[Token], path: str) -> Iterator[tuple[Token, str]]:
    """Yields the links from the page at `path` to other files, each with the path of its target."""
    for token in tokens:
        for child in token.children or []:
            url = urlsplit(str(child.attrs.get("href", "")))
            if url.path and not url.scheme:
                yield child, posixpath.normpath(posixpath.join(posixpath.dirname(path), url.path))


def source_page(path: str, linked_from: str) -> str:
    """Returns Markdown that shows a file or lists a directory. Asks Git, so that no ignored file is published."""
    tracked = subprocess.check_output(["git", "ls-files", "--", path], cwd=ROOT, text=True).splitlines()
    if not tracked:
        raise PluginError(f"{linked_from} links to {path}, which is not in Git")
    source = ROOT / path
    title = f"# `{source.name}`\n\n`{path}`\n\n"
    if source.is_dir():
        names = [posixpath.relpath(file, path) for file in tracked]
        return title + "".join(f"- [`{name}`]({source.name}/{name})\n" for name in names)
    try:
        text = source.read_text("utf-8")
    except UnicodeDecodeError:
        return title + "A binary file."
    return text if source.suffix == ".md" else f"{title}``````{source.suffix[1:]}\n{text}\n``````"


def highlighted(code: str, language: str) -> str:
    try:
        lexer = get_lexer_by_name(language)
    except ClassNotFound:
        lexer = TextLexer()
    return highlight(code, lexer, HtmlFormatter(wrapcode=True))
