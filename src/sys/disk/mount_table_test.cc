#include "sys/disk/mount_table.h"

namespace panal {

TEST_CASE("mount table: the top mount counts, and a bind mount has the name of its share") {
  const MountedFileSystems mounts = parse_mount_info(
      "30 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\n"
      "31 30 0:40 / /mnt/my\\040nas rw - autofs systemd-1 rw\n"
      "32 31 0:41 / /mnt/my\\040nas rw shared:2 master:3 - nfs4 nas:/data rw\n"
      "33 30 0:41 /photos /volumes/photos rw - nfs4 nas:/data rw\n"
      "34 30 0:42 / /truncated\n");
  CHECK(mounts.size() == 3);
  CHECK(mounts.at("/mnt/my nas").type == "nfs4");
  CHECK(mounts.at("/volumes/photos").mount_point == "/mnt/my nas");
  CHECK(mounts.at("/volumes/photos").source == "nas:/data");
}

}  // namespace panal
