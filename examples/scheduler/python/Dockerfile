FROM python:3.15-slim
WORKDIR /app
COPY lenj_api-*.whl ./
RUN pip install --no-cache-dir lenj_api-*.whl
COPY scheduler.py ./
CMD ["python", "scheduler.py"]
