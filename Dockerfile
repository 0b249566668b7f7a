# The image of one node.
#
# The base is the official Python image. Without access to a registry, use the
# one that `make base-image` builds, whose tag names the host's Python:
#
#   docker build --build-arg BASE_IMAGE=paxos-lab/base:python3.14 -t paxos-lab/node:latest .
#
# The default target, `node`, contains no broken variants. The target `unsafe`
# adds them; `make up` never starts it.
#
# This file avoids `# syntax=` and `RUN --mount`, which need a registry or
# buildx, so that it also works with the legacy builder.
ARG BASE_IMAGE=python:3.14-slim-trixie

# Every stage is labelled so that `make clean` can remove the intermediate
# images that the legacy builder leaves behind.
FROM ${BASE_IMAGE} AS packages
LABEL lab.paxos=1
# An older Python would fail later, with a syntax error.
RUN python -c 'import sys; sys.exit(0 if sys.version_info >= (3, 14) else \
"The base image has Python %d.%d, but 3.14 is needed: change or unset PAXOS_LAB_BASE_IMAGE." \
% sys.version_info[:2])'
ENV PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_ROOT_USER_ACTION=ignore
COPY wheelhouse/ /wheelhouse/
COPY node/requirements.txt /wheelhouse/requirements.txt
# If the wheelhouse contains wheels, install offline. The hashes in the lock
# file are checked either way.
RUN set -eu; \
    offline=; \
    if ls /wheelhouse/*.whl >/dev/null 2>&1; then \
        offline="--no-index --find-links /wheelhouse"; \
    fi; \
    python -m pip install $offline --require-hashes --prefix /packages \
        --requirement /wheelhouse/requirements.txt

# Separate the variants from the code, and compile it now because a node's root
# file system is read-only. The chmod is needed because COPY keeps the modes of
# the clone, where a strict umask may have made files unreadable to other users.
FROM ${BASE_IMAGE} AS code
LABEL lab.paxos=1
COPY paxos/ /code/paxos/
COPY node/ /code/node/
RUN set -eu; \
    python -m compileall -q /code; \
    mkdir -p /variants; \
    if [ -d /code/paxos/variants ]; then mv /code/paxos/variants /variants/; fi; \
    chmod -R a+rX /code /variants

# List the sources, so that `make up` can tell whether an image that Compose
# built is up to date. Building it again would replace all containers.
FROM ${BASE_IMAGE} AS sources
LABEL lab.paxos=1
ARG BASE_IMAGE
COPY Dockerfile .dockerignore /sources/
COPY paxos/ /sources/paxos/
COPY node/ /sources/node/
RUN set -eu; \
    cd /sources; \
    { echo "$BASE_IMAGE"; find . -type f -exec sha256sum {} + | sort; } > /sources.sha256

FROM ${BASE_IMAGE} AS base
LABEL lab.paxos=1
ENV PYTHONUNBUFFERED=1 PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=/app
# The node's user owns the mount points, because a volume inherits its owner
# from the directory where it is first mounted: /state for a node, /states/nX
# and /identity for the service that formats the disks. The mode of /tmp is set
# here because runc gives a tmpfs the mode of the directory under it.
RUN set -eu; \
    mkdir -p /tmp; chmod 1777 /tmp; \
    echo 'paxos:x:10001:' >> /etc/group; \
    echo 'paxos:x:10001:10001:Paxos node:/nonexistent:/usr/sbin/nologin' >> /etc/passwd; \
    for place in /state /identity /states/n1 /states/n2 /states/n3 /states/n4 \
                 /states/n5 /states/n6 /states/n7 /states/n8 /states/n9; do \
        mkdir -p "$place"; chown paxos:paxos "$place"; chmod 0755 "$place"; \
    done
COPY --from=packages /packages/ /usr/local/
COPY --from=code /code/ /app/
COPY --from=sources /sources.sha256 /
WORKDIR /app
# Neither base image includes a compiled standard library, and a running node
# cannot write one, so it would compile about a hundred modules at every start.
# Importing them here caches the ones that a node needs.
RUN PYTHONDONTWRITEBYTECODE= python -c 'import node.serve, node.__main__'
USER 10001:10001
ENTRYPOINT ["python", "-m", "node"]
CMD ["serve"]

FROM base AS unsafe
LABEL lab.paxos.unsafe=1
COPY --from=code /variants/ /app/paxos/

# The last stage is the default target.
FROM base AS node
