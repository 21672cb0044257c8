"""A MkDocs hook for relative links to files that the site does not have, such as source code.

On GitHub these links work as they are. On the site they lead to the repository, or become plain text if its address is not set.
"""
import logging
import os
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CODE_OR_LINK = re.compile(r'```.*?```|`[^`]*`|\[(?P<text>[^][]*)]\((?P<path>[^):#\s]+)(?P<anchor>#[^)]*)?\)', re.DOTALL)
log = logging.getLogger('mkdocs.hooks.links')


def on_page_markdown(markdown, page, config, files):
    def rewrite(link):
        if not link['path']:
            return link[0]
        target = (Path(page.file.abs_src_path).parent / link['path']).resolve()
        file = files.get_file_from_path(os.path.relpath(target, ROOT / 'docs'))
        if file and file.inclusion.is_included():
            return link[0]
        if not target.exists():
            log.warning('%s links to %s, which does not exist.', page.file.src_uri, link['path'])
        if not config.repo_url:
            return link['text']
        path = f"{os.environ.get('REVISION', 'main')}/{target.relative_to(ROOT).as_posix()}"
        return f"[{link['text']}]({config.repo_url}/blob/{path}{link['anchor'] or ''})"

    return CODE_OR_LINK.sub(rewrite, markdown)
