# Runs Panal in a Linux virtual machine on a Mac. docs/guides/mac-and-windows.md explains it.
minimumLimaVersion: 2.0.0

base:
  - template:_images/debian-13
  - template:_default/mounts

param:
  archive: "" # the absolute path of Panal's archive, below the home directory

containerd:
  system: false
  user: false

ssh:
  forwardAgent: true # for `panal node add`

provision:
  - mode: system
    script: |
      #!/bin/sh
      set -eu
      # Lima runs this at every boot, and the swarm may have been upgraded since.
      [ ! -e /usr/lib/panal/SHA256SUMS ] || exit 0
      mkdir -p /etc/systemd/system/panal.socket.d
      printf '[Socket]\nSocketUser={{.User}}\n' > /etc/systemd/system/panal.socket.d/lima.conf
      unpacked=$(mktemp -d /var/tmp/panal.XXXXXX)
      trap 'rm -r "$unpacked"' EXIT
      tar -xf "$PARAM_archive" -C "$unpacked" --strip-components 1
      "$unpacked/panal" install

probes:
  - script: |
      #!/bin/sh
      timeout 120 sh -c 'until panal version > /dev/null 2>&1; do sleep 1; done'
    hint: Panal is not running. Check the parameter "archive", and see /var/log/cloud-init-output.log in the virtual machine.

# Lima forwards the other ports, such as the published ones, only to the Mac's localhost.
portForwards:
  - guestSocket: /run/panal.sock
    hostSocket: "{{.Dir}}/sock/docker.sock"
  - guestPort: 2377
    proto: tcp
    hostIP: 0.0.0.0
  - guestPort: 7946
    proto: udp
    hostIP: 0.0.0.0

message: |
  To use Panal, run:
  ------
  alias panal='limactl shell {{.Name}} panal'
  docker context create {{.Name}} --docker "host=unix://{{.Dir}}/sock/docker.sock"
  docker context use {{.Name}}
  ------
