"""The web application. It stores nothing, because the address of a document has the id of its job."""

import tempfile
from pathlib import Path

from flask import Flask, redirect, render_template, request, send_file, url_for
from grapevine import Client, GrapevineError, JobFailed

from tasks import scan

app = Flask(__name__)
client = Client()


@app.get("/")
def form():
    return render_template("page.html")


@app.post("/documents")
def upload():
    with tempfile.TemporaryDirectory() as folder:
        pdf = Path(folder, "scan.pdf")
        request.files["pdf"].save(pdf)
        job = scan.submit(pdf)
    return redirect(url_for("progress", job_id=job.id), 303)


@app.get("/documents/<uuid:job_id>")
def progress(job_id):
    return render_template("page.html", job=client.job(str(job_id)).state())


@app.get("/documents/<uuid:job_id>/searchable.pdf")
def download(job_id):
    with tempfile.TemporaryDirectory() as folder:
        # Flask opens the file at once, so it can still send it after the folder is deleted.
        return send_file(client.job(str(job_id)).save(Path(folder, "searchable.pdf")))


@app.errorhandler(GrapevineError)
def show_error(error):
    if isinstance(error, JobFailed):
        return render_template("page.html", job=error.job), 409
    return render_template("page.html", error=error), error.status or 503
