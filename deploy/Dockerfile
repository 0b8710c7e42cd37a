# One image for every process of Lenj.
#
# From a checkout with internet: `docker-compose build`. Where no registry can be reached, BASE names an image made from the
# host itself and the context is an already built tree: see test.sh.
ARG BASE=node:20-bookworm-slim
FROM ${BASE}

RUN command -v ip nft unshare mount > /dev/null \
  || (apt-get update && apt-get install --yes --no-install-recommends iproute2 nftables conntrack procps util-linux mount && rm -rf /var/lib/apt/lists/*)

WORKDIR /opt/lenj
COPY . .
# A checkout is built and then replaced by its staged tree. A staged tree needs no build.
RUN test -d node_modules \
  || (npm run build && deploy/stage.sh /tmp/staged && find . -mindepth 1 -delete && cp -a /tmp/staged/. . && rm -rf /tmp/* /root/.npm)

ENV NODE_ENV=production
ENTRYPOINT ["node", "--max-semi-space-size=2"]
