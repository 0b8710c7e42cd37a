# One image for every process of Lenj. The build context is a checkout or the installed package.
#
# BASE is any Debian image with Node.js and npm.
ARG BASE=node:26-bookworm-slim

FROM ${BASE} AS build
WORKDIR /src
COPY . .
# Files from Windows may have CRLF line endings and no execute permission.
RUN sed -i 's/\r$//' deploy/*.sh packages/lab/images/assets/*/*.mjs && chmod +x deploy/*.sh && rm -rf deploy/state \
  && if [ -e scripts/setup.mjs ]; then node scripts/setup.mjs --to-run && deploy/stage.sh /opt/lenj; \
  elif [ -d node_modules/classic-level ] && [ -d node_modules/bcrypt ]; then mkdir -p /opt && cp -a /src /opt/lenj; \
  else npm install --omit=dev --no-audit --no-fund && cp -a /src /opt/lenj; fi \
  && chmod -R a+rX /opt/lenj && node /opt/lenj/dist/programs/store.js --help > /dev/null

FROM ${BASE}
RUN (for binary in ip nft conntrack ps strace unshare mount; do command -v $binary > /dev/null || exit 1; done) \
  || (apt-get update && apt-get install --yes --no-install-recommends iproute2 nftables conntrack procps strace util-linux mount \
  && rm -rf /var/lib/apt/lists/*)
COPY --from=build /opt/lenj /opt/lenj
WORKDIR /opt/lenj
ENV NODE_ENV=production
ENTRYPOINT ["/opt/lenj/deploy/run.sh"]
