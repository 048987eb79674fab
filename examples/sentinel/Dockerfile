# The clusternode image with initial configuration files. Docker copies /data into a volume only while the volume is
# empty, so the files that the sentinels and nodes rewrite survive restarts and new images.
FROM clusternode
COPY --chown=65532:65532 *.conf /data/
