FROM node:26-bookworm-slim
WORKDIR /app
COPY node_modules/@lenj node_modules/@lenj
COPY package.json scheduler.js ./
CMD ["node", "scheduler.js"]
