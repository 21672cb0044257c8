"""The web application. It stores nothing, because the address of a document has the id of its job."""

from flask import Flask, Response, redirect, render_template, request, url_for
from grapevine import Client, GrapevineError, JobFailed

from tasks import read_page, scan

app = Flask(__name__)
client = Client()


@app.get("/")
def form():
    return render_template("page.html")


@app.post("/documents")
def upload():
    job = scan.submit(request.files["pdf"])
    return redirect(url_for("progress", job_id=job.id), 303)


@app.get("/documents/<uuid:job_id>")
def progress(job_id):
    job = client.job(str(job_id))
    state = job.state()
    pages = [child for child in job.children() if child["type"] == read_page.name]
    return render_template("page.html", job=state, pages=pages[::-1])


@app.get("/documents/<uuid:job_id>/searchable.pdf")
def download(job_id):
    return Response(client.job(str(job_id)).stream(), mimetype="application/pdf")


@app.errorhandler(GrapevineError)
def show_error(error):
    if isinstance(error, JobFailed):
        return render_template("page.html", job=error.job), 409
    return render_template("page.html", error=error), error.status or 503
