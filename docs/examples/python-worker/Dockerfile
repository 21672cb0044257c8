# A worker for the tasks in tasks.py. Copy Grapevine's two wheels into this folder before you build it.
# Another base image needs glibc, apt, and Python 3.14 or later.
ARG PYTHON_IMAGE=python:3.15-slim
FROM ${PYTHON_IMAGE}
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*
# The Compose files and the Helm chart expect this user and these folders.
RUN useradd --uid 10001 --home-dir /tmp grapevine && install -d -o grapevine /grapevine/data /grapevine/network
# The wheels bring their own Java. Add the libraries of your tasks here.
COPY grapevine_*.whl /wheels/
RUN pip install --no-cache-dir /wheels/*.whl
WORKDIR /grapevine
COPY tasks.py ./
VOLUME /grapevine/data
USER 10001
# Tini reaps the processes that tasks leave behind. It passes SIGTERM to the worker alone, so running tasks can finish.
ENTRYPOINT ["tini", "--", "grapevine", "work", "tasks.py"]
