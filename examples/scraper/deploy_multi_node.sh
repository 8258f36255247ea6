#!/usr/bin/env bash
# Deploys the scraper on a multi-node swarm, using one of four methods to distribute its images. Run it on a manager.
#   ./deploy_multi_node.sh [1|2|3|4]     prompts for the method if none is given
#     1  build here, export to .tar files, load them on the other nodes
#     2  build on every node
#     3  build here and push to a registry that the nodes pull from
#     4  only build here (default): Panal nodes fetch images from each other
# WORKERS   --host addresses of the other nodes for methods 1 and 2, such as "ssh://pi@raspberry ssh://me@laptop".
#           If it is unset, the script prints the commands to run on those nodes.
# REGISTRY  registry address for method 3. If it is unset, the script starts a registry service at localhost:5000.
# CLIENTS   number of client replicas (default 3)
set -euo pipefail
cd "$(dirname "$0")"
engine=${DOCKER:-$(command -v panal || echo docker)}
workers=${WORKERS:-}
registry=${REGISTRY:-}
images="site server client"
prefix=""

build() { # with the options of the command before its verb, such as --host
  local image
  for image in $images; do "$engine" "$@" build -q -t "scrapper-$image:1" --target "$image" .; done
}

by_hand() {
  printf '\nOn each of the other nodes:\n%s\n' "$1"
  [ ! -t 0 ] || read -r -p "Press Enter when you have finished. "
}

export_images() {
  local image worker
  build
  for image in $images; do "$engine" save -o "scrapper-$image.tar" "scrapper-$image:1"; done
  for worker in $workers; do
    for image in $images; do "$engine" --host "$worker" load -i "scrapper-$image.tar"; done
  done
  [ -n "$workers" ] || by_hand "  copy scrapper-*.tar to the node, then run: for file in scrapper-*.tar; do docker load -i \$file; done"
}

build_everywhere() {
  local worker
  build
  for worker in $workers; do build --host "$worker"; done
  [ -n "$workers" ] || by_hand "  copy this directory to the node, then run: for i in $images; do docker build -t scrapper-\$i:1 --target \$i .; done"
}

push_to_registry() {
  local image
  if [ -z "$registry" ]; then
    registry=localhost:5000
    "$engine" service inspect registry > /dev/null 2>&1 ||
      "$engine" service create --name registry --publish 5000:5000 --constraint node.role==manager \
        --mount type=volume,source=registry,target=/var/lib/registry registry:2
  fi
  build
  for image in $images; do
    "$engine" tag "scrapper-$image:1" "$registry/scrapper-$image:1"
    "$engine" push "$registry/scrapper-$image:1"
  done
  prefix=$registry/
}

# deploy NAME OPTIONS...: a service that is there already gets the new image
deploy() {
  local name=$1 image=${prefix}scrapper-$1:1
  shift
  if "$engine" service inspect "scrapper-$name" > /dev/null 2>&1; then
    "$engine" service update --force --image "$image" "scrapper-$name"
  else
    "$engine" service create --name "scrapper-$name" --network scrapper "$@" "$image"
  fi
}

way=${1:-}
if [ -z "$way" ] && [ -t 0 ]; then
  sed -n 's/^#     \([1-4]  \)/\1/p' "$0"
  read -r -p "Choose a method to distribute the images [4]: " way
fi
case ${way:-4} in
  1) export_images ;;
  2) build_everywhere ;;
  3) push_to_registry ;;
  4) build ;;
  *) echo "deploy_multi_node.sh: invalid method '$way': use 1, 2, 3 or 4" >&2; exit 2 ;;
esac
"$engine" network inspect scrapper > /dev/null 2>&1 || "$engine" network create --driver overlay scrapper
deploy site
deploy server --publish 8000:8000 --env START="${START:-http://scrapper-site:8000/}"
deploy client --replicas "${CLIENTS:-3}" --env SERVER=http://scrapper-server:8000
"$engine" service ps scrapper-server scrapper-client
echo "To see the results, run: curl localhost:8000"
