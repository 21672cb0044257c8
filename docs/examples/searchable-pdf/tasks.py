"""Makes a scanned PDF searchable. Each page is a job of its own, so all workers share one document."""

import os
import subprocess
from pathlib import Path

from grapevine import BadInput, fan_out, job, task
from pypdfium2 import PdfDocument, PdfiumError

DPI = 300


@task
def scan(pdf: Path, lang: str = "eng") -> Path:
    """Splits a PDF into pages. The result of this job is that of `merge`."""
    try:
        document = PdfDocument(pdf)
    except PdfiumError as error:
        raise BadInput("This file is not a PDF, or it needs a password.") from error
    with document:
        pages = [job.folder / f"page-{index + 1}.pdf" for index in range(len(document))]
        for index, page in enumerate(pages):
            with PdfDocument.new() as single:
                single.import_pages(document, [index])
                single.save(page)
    return fan_out([read_page.job(page, lang) for page in pages], then=merge)


@task
def read_page(page: Path, lang: str) -> Path:
    """Returns a picture of the page with its text as an invisible layer."""
    picture = job.folder / f"{page.stem}-read.jpg"
    with PdfDocument(page) as document:
        document[0].render(scale=DPI / 72).to_pil().save(picture)
    # On a full disk Tesseract may cut its file short and report success, so Python writes the file.
    pdf = subprocess.check_output(
        ["tesseract", picture, "-", "-l", lang, "--dpi", str(DPI), "pdf"],
        env=os.environ | {"OMP_THREAD_LIMIT": "1"},  # The other cores read other pages.
    )
    result = picture.with_suffix(".pdf")
    result.write_bytes(pdf)
    return result


@task
def merge(pages: list[Path]) -> Path:
    """Joins the pages, which arrive in the order of the document."""
    result = job.folder / "searchable.pdf"
    with PdfDocument.new() as document:
        for page in pages:
            with PdfDocument(page) as single:
                document.import_pages(single)
        document.save(result)
    return result
