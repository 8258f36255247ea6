// Registers the `image`, `builder` and registry commands and their flags.
#include "cli/build/build.h"
#include "cli/command/tables.h"
#include "cli/image/commands.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"all", 'a', FlagType::kBool, "Include intermediate images"},
    {"digests", 0, FlagType::kBool, "Show the digest of each image"},
    {"filter", 'f', FlagType::kFilter,
     "Filter the list (KEY=VALUE), such as dangling=true or reference=alpine"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs instead of truncating them"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
    {"tree", 0, FlagType::kBool, "Show each image with its platforms and their disk usage"},
};
constexpr Flag kPlatformFlags[] = {{"platform", 0, FlagType::kString,
                                    "Select this platform of a multi-platform image, such as linux/arm64"}};
constexpr Flag kArchivePlatformFlags[] = {
    {"platform", 0, FlagType::kCommaList,
     "Include only these platforms of a multi-platform image, such as linux/amd64,linux/arm64"}};
constexpr Flag kHistoryFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"human", 'H', FlagType::kBool, "Show sizes and dates in a human-readable form", "true"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs and commands instead of truncating them"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool,
     "Remove the image even if it has several tags or a stopped container uses it"},
    {"no-prune", 0, FlagType::kBool, "Keep untagged parent images"},
    {"platform", 0, FlagType::kCommaList, "Remove only this platform of the image, such as linux/arm64"},
};
constexpr Flag kTransferFlags[] = {
    {"all-tags", 'a', FlagType::kBool, "Transfer every tag of the repository"},
    {"disable-content-trust", 0, FlagType::kBool,
     "Accepted for compatibility; image signatures are never verified", "true"},
    {"platform", 0, FlagType::kString, "Platform of the image, such as linux/arm64"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
};
constexpr Flag kLoadFlags[] = {
    {"input", 'i', FlagType::kString, "Read the archive from this file instead of stdin"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
};
constexpr Flag kImportFlags[] = {
    {"change", 'c', FlagType::kStringList,
     "Apply a Dockerfile instruction to the new image, such as \"ENV DEBUG=1\""},
    {"message", 'm', FlagType::kString, "Comment to record in the image history"},
    {"platform", 0, FlagType::kString, "Platform of the image, such as linux/arm64"},
};
constexpr Flag kSearchFlags[] = {
    {"filter", 'f', FlagType::kFilter,
     "Filter the results (KEY=VALUE), such as is-official=true or stars=10"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"limit", 0, FlagType::kInt, "Maximum number of results (default 25)"},
    {"no-trunc", 0, FlagType::kBool, "Show full descriptions instead of truncating them"},
};
constexpr Flag kLoginFlags[] = {
    {"password", 'p', FlagType::kString,
     "Password or access token for the registry; --password-stdin is safer"},
    {"password-stdin", 0, FlagType::kBool, "Read the password or access token from stdin"},
    {"username", 'u', FlagType::kString, "Username for the registry"},
};
constexpr Flag kPruneFlags[] = {
    {"all", 'a', FlagType::kBool, "Also remove tagged images that no container uses"}};
constexpr Flag kBuilderPruneFlags[] = {
    {"all", 'a', FlagType::kBool, "Remove all build cache that no running build uses"},
    {"keep-storage", 0, FlagType::kBytes, "", {}, "reserved-space"},
    {"reserved-space", 0, FlagType::kBytes, "Amount of build cache to keep, such as 10g"},
    {"max-used-space", 0, FlagType::kBytes,
     "Remove build cache until it uses at most this much disk space, such as 10g"},
    {"min-free-space", 0, FlagType::kBytes,
     "Remove build cache until this much disk space is free, such as 10g"},
};

}  // namespace

CommandTable image_commands() {
  static const Command kCommands[] = {
      {"image ls", "images, image list", "[REPOSITORY[:TAG]]", "List images", {kListFlags}, list_images},
      {"image build",
       "build, builder build, buildx build, buildx b",
       "PATH|URL|-",
       "Build an image by running a Dockerfile",
       {build_flags()},
       build_image},
      {"image pull",
       "pull",
       "NAME[:TAG|@DIGEST]",
       "Pull an image from a registry",
       {kTransferFlags},
       pull_images},
      {"image push", "push", "NAME[:TAG]", "Push an image to a registry", {kTransferFlags}, push_images},
      {"image tag",
       "tag",
       "SOURCE_IMAGE[:TAG] TARGET_IMAGE[:TAG]",
       "Add a name and tag to an existing image",
       {},
       tag_image,
       true},
      {"image rm", "rmi, image remove", "IMAGE [IMAGE...]", "Remove images", {kRemoveFlags}, remove_images},
      {"image history",
       "history",
       "IMAGE",
       "List the layers of an image and the commands that created them",
       {kHistoryFlags, kPlatformFlags},
       show_history},
      {"image inspect",
       "",
       "IMAGE [IMAGE...]",
       "Show the configuration and metadata of images",
       {kJsonInspectFlags, kPlatformFlags},
       inspect_images},
      {"image save",
       "save",
       "IMAGE [IMAGE...]",
       "Save images to a tar archive",
       {kArchiveOutputFlags, kArchivePlatformFlags},
       save_images},
      {"image load",
       "load",
       "",
       "Load images from an archive created by \"save\"",
       {kLoadFlags, kArchivePlatformFlags},
       load_images},
      {"image import",
       "import",
       "FILE|URL|- [REPOSITORY[:TAG]]",
       "Create an image from a tar archive of a filesystem",
       {kImportFlags},
       import_image},
      {"image prune",
       "",
       "",
       "Remove untagged images that no container uses",
       {prune_flags(), kPruneFlags},
       prune_images},
      {"search", "", "TERM", "Find images on Docker Hub", {kSearchFlags}, search_images},
      {"login", "", "[SERVER]", "Log in to a registry", {kLoginFlags}, log_in},
      {"logout", "", "[SERVER]", "Log out of a registry", {}, log_out},
      {"builder prune",
       "buildx prune",
       "",
       "Remove unused build cache",
       {prune_flags(), kBuilderPruneFlags},
       prune_build_cache},
  };
  return kCommands;
}

}  // namespace panal::cli
