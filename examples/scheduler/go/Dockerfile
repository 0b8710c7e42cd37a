FROM scratch
COPY scheduler /
CMD ["/scheduler"]
