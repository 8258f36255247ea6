// The table of commands on images.
#include "cli/build/build.h"
#include "cli/command/tables.h"
#include "cli/image/commands.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"all", 'a', Kind::kSwitch, "Include intermediate images"},
    {"digests", 0, Kind::kSwitch, "Show the digest of each image"},
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as dangling=true or reference=alpine"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs instead of truncating them"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
    {"tree", 0, Kind::kSwitch, "Show each image with its platforms and their disk usage"},
};
constexpr Flag kPlatform[] = {
    {"platform", 0, Kind::kText, "Select this platform of a multi-platform image, such as linux/arm64"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
};
constexpr Flag kHistory[] = {
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"human", 'H', Kind::kSwitch, "Show sizes and dates in a human-readable form", "true"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs and commands instead of truncating them"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kRemove[] = {
    {"force", 'f', Kind::kSwitch,
     "Remove the image even if it has several tags or a stopped container uses it"},
    {"no-prune", 0, Kind::kSwitch, "Keep untagged parent images"},
    {"platform", 0, Kind::kWords, "Remove only this platform of the image, such as linux/arm64"},
};
constexpr Flag kPull[] = {
    {"all-tags", 'a', Kind::kSwitch, "Transfer every tag of the repository"},
    {"disable-content-trust", 0, Kind::kSwitch,
     "Accepted for compatibility; image signatures are never verified", "true"},
    {"platform", 0, Kind::kText, "Platform of the image, such as linux/arm64"},
    {"quiet", 'q', Kind::kSwitch, "Hide the progress output"},
};
constexpr Flag kSave[] = {{"output", 'o', Kind::kText, "Write the archive to this file instead of stdout"}};
constexpr Flag kLoad[] = {
    {"input", 'i', Kind::kText, "Read the archive from this file instead of stdin"},
    {"quiet", 'q', Kind::kSwitch, "Hide the progress output"},
};
constexpr Flag kImport[] = {
    {"change", 'c', Kind::kList, "Apply a Dockerfile instruction to the new image, such as \"ENV DEBUG=1\""},
    {"message", 'm', Kind::kText, "Comment to record in the image history"},
    {"platform", 0, Kind::kText, "Platform of the image, such as linux/arm64"},
};
constexpr Flag kSearch[] = {
    {"filter", 'f', Kind::kFilter, "Filter the results (KEY=VALUE), such as is-official=true or stars=10"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"limit", 0, Kind::kInteger, "Maximum number of results (default 25)"},
    {"no-trunc", 0, Kind::kSwitch, "Show full descriptions instead of truncating them"},
};
constexpr Flag kLogin[] = {
    {"password", 'p', Kind::kText, "Password or access token for the registry; --password-stdin is safer"},
    {"password-stdin", 0, Kind::kSwitch, "Read the password or access token from stdin"},
    {"username", 'u', Kind::kText, "Username for the registry"},
};
constexpr Flag kPrune[] = {{"all", 'a', Kind::kSwitch, "Also remove tagged images that no container uses"}};
constexpr Flag kBuilder[] = {
    {"all", 'a', Kind::kSwitch, "Remove all build cache that no running build uses"},
    {"keep-storage", 0, Kind::kBytes, "", {}, "reserved-space"},
    {"reserved-space", 0, Kind::kBytes, "Amount of build cache to keep, such as 10g"},
    {"max-used-space", 0, Kind::kBytes,
     "Remove build cache until it uses at most this much disk space, such as 10g"},
    {"min-free-space", 0, Kind::kBytes, "Remove build cache until this much disk space is free, such as 10g"},
};

}  // namespace

Table image_commands() {
  static const Command kAll[] = {
      {"image ls", "images, image list", "[REPOSITORY[:TAG]]", "List images", {kList}, list_images},
      {"image build",
       "build, builder build, buildx build, buildx b",
       "PATH|URL|-",
       "Build an image by running a Dockerfile",
       {build_flags()},
       build_image},
      {"image pull", "pull", "NAME[:TAG|@DIGEST]", "Pull an image from a registry", {kPull}, pull_images},
      {"image push", "push", "NAME[:TAG]", "Push an image to a registry", {kPull}, push_images},
      {"image tag",
       "tag",
       "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
       "Add a name and tag to an existing image",
       {},
       tag_image,
       true},
      {"image rm", "rmi, image remove", "IMAGE [IMAGE...]", "Remove images", {kRemove}, remove_images},
      {"image history",
       "history",
       "IMAGE",
       "List the layers of an image and the commands that created them",
       {kHistory, kPlatform},
       show_history},
      {"image inspect",
       "",
       "IMAGE [IMAGE...]",
       "Show the configuration and metadata of images",
       {kInspect, kPlatform},
       inspect_images},
      {"image save",
       "save",
       "IMAGE [IMAGE...]",
       "Save images to a tar archive",
       {kSave, kPlatform},
       save_images},
      {"image load",
       "load",
       "",
       "Load images from an archive created by \"save\"",
       {kLoad, kPlatform},
       load_images},
      {"image import",
       "import",
       "FILE|URL|- [REPOSITORY[:TAG]]",
       "Create an image from a tar archive of a filesystem",
       {kImport},
       import_image},
      {"image prune",
       "",
       "",
       "Remove untagged images that no container uses",
       {prune_flags(), kPrune},
       prune_images},
      {"search", "", "TERM", "Find images on Docker Hub", {kSearch}, search_images},
      {"login", "", "[SERVER]", "Log in to a registry", {kLogin}, log_in},
      {"logout", "", "[SERVER]", "Log out of a registry", {}, log_out},
      {"builder prune",
       "buildx prune",
       "",
       "Remove unused build cache",
       {prune_flags(), kBuilder},
       prune_builds},
  };
  return kAll;
}

}  // namespace panal::cli
