"""Timed waits and sleeps in Python."""

import multiprocessing
import threading
import time

semaphore = multiprocessing.Semaphore(0)
while True:
    time.sleep(0.1)
    threading.Event().wait(0.1)
    semaphore.acquire(timeout=0.1)
    print(int(time.time()), flush=True)
