# The repair image: malachi for the volumes of stopped nodes. See docs/containers.md.
# The build context is the root of a built checkout or of the installed npm package:
#
#   docker build -f deploy/container/Dockerfile -t malachi-repair .

# Any image with Node 26 or newer, Perl and coreutils.
ARG BASE=node:26-bookworm-slim
FROM ${BASE}

COPY package.json LICENSE /opt/malachi/
COPY bin /opt/malachi/bin
COPY dist/build.json /opt/malachi/dist/
COPY dist/bundle /opt/malachi/dist/bundle
# Docker gives an empty volume the owner of its mount point.
RUN chmod -R a+rX /opt/malachi \
 && chmod a+x /opt/malachi/bin/malachi.js \
 && ln -s /opt/malachi/bin/malachi.js /usr/local/bin/malachi \
 && mkdir -p /app/data \
 && chown 1000:1000 /app/data

# The Malachi server's user. Only a file's owner can check whether another container has it open.
USER 1000:1000
# The default quarantine is relative, so it is stored on the volume and outlives the container.
WORKDIR /app/data
# The check for running nodes needs Perl and mkfifo.
RUN malachi --version && perl -e 1 && command -v mkfifo

# Wait for `exec`. As PID 1, the shell reaps orphans and needs a trap to stop on SIGTERM.
ENTRYPOINT []
CMD ["sh", "-c", "trap 'exit 0' INT TERM; sleep infinity & wait"]
