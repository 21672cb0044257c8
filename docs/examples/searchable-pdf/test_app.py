"""Tests the application without a peer: within `inline()`, each job runs at once in this process."""

import io
import shutil
import uuid

import pytest
from grapevine.testing import inline
from PIL import Image, ImageDraw
from pypdfium2 import PdfDocument

from app import app

needs_tesseract = pytest.mark.skipif(not shutil.which("tesseract"), reason="Tesseract is not installed.")
browser = app.test_client()


@pytest.fixture(autouse=True)
def jobs():
    with inline() as jobs:
        yield jobs


def scanned(texts):
    """Returns a PDF that has only a picture of each text."""
    pages = [Image.new("L", (900, 300), "white") for _ in texts]
    for page, text in zip(pages, texts, strict=True):
        ImageDraw.Draw(page).text((40, 40), text, fill="black", font_size=48, spacing=20)
    pdf = io.BytesIO()
    pages[0].save(pdf, "PDF", resolution=300, save_all=True, append_images=pages[1:])
    return pdf.getvalue()


def texts_of(pdf):
    with PdfDocument(pdf) as document:
        return [" ".join(page.get_textpage().get_text_bounded().split()) for page in document]


def upload(content):
    return browser.post("/documents", data={"pdf": (io.BytesIO(content), "scan.pdf")}).location


@needs_tesseract
def test_download_has_the_text_of_each_page_in_order(jobs):
    texts = ["The grapes are ripe", "The harvest begins today"]
    address = upload(scanned(texts))
    assert f"{address}/searchable.pdf" in browser.get(address).text
    assert texts_of(browser.get(f"{address}/searchable.pdf").data) == texts
    assert [job["type"] for job in jobs] == ["scan", "read-page", "read-page", "merge"]


@needs_tesseract
def test_progress_lists_each_page_with_its_state_and_machine():
    page = browser.get(upload(scanned(["One", "Two"]))).text
    assert page.count("<td>succeeded<td>inline") == 2


def test_file_that_is_no_pdf_fails_with_a_reason():
    address = upload(b"a letter")
    assert "This file is not a PDF" in browser.get(address).text
    assert browser.get(f"{address}/searchable.pdf").status_code == 409


def test_unknown_document_is_not_found():
    assert browser.get(f"/documents/{uuid.uuid4()}").status_code == 404
