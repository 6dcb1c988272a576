# The container needs the host's network and shared memory: docs/install.md#containers

FROM docker.io/library/node:26-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json ./
COPY src src
COPY exporter exporter
COPY helpers helpers
COPY scripts/build-docs.mjs scripts/
COPY docs docs
RUN npm run build && npm prune --omit=dev --ignore-scripts --no-audit --no-fund

FROM docker.io/library/debian:bookworm-slim
# Node.js needs libatomic1.
RUN apt-get update \
  && apt-get install --yes --no-install-recommends libatomic1 libcmap4 libcpg4 libquorum5 libstdc++6 libvotequorum8 \
  && rm -rf /var/lib/apt/lists/* \
  && ln -s ../lib/corosync-exporter/dist/exporter/main.js /usr/bin/corosync-exporter \
  && install -d -o 15405 -g 15405 /var/lib/corosync-exporter
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /build/package.json /usr/lib/corosync-exporter/
COPY --from=build /build/node_modules /usr/lib/corosync-exporter/node_modules
COPY --from=build /build/dist /usr/lib/corosync-exporter/dist
COPY LICENSE packaging/bug-report /usr/lib/corosync-exporter/

# Numeric IDs, because Corosync on the host does not know the container's user names.
USER 15405:15405
# The event history survives a restart of the container or the host.
ENV STATE_DIRECTORY=/var/lib/corosync-exporter
VOLUME /var/lib/corosync-exporter
EXPOSE 15405
ENTRYPOINT ["corosync-exporter"]
