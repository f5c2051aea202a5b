# The image of `make image`, for the architecture that builds it:
#
#   docker build --tag REGISTRY/quorate:VERSION .
#
# The first stage runs that target, so the two have the same files.
ARG BASE=docker.io/library/debian:12

FROM $BASE AS build
RUN apt-get update && apt-get install -y --no-install-recommends make
COPY . /quorate
WORKDIR /quorate
ARG SOURCE_DATE_EPOCH
RUN make image ARCHES="$(dpkg --print-architecture)" IMAGE_ROOT=/image

FROM scratch
COPY --from=build /image /
LABEL org.opencontainers.image.title=quorate \
      org.opencontainers.image.version=1.4.0 \
      org.opencontainers.image.licenses=Apache-2.0
USER 65532:65532
WORKDIR /var/lib/quorate
ENV PATH=/usr/bin
ENTRYPOINT ["/usr/bin/quorated"]
CMD ["--data", "/var/lib/quorate"]
