# Third-party libraries. docs/internals/dependencies.md explains the choices.

# On other releases of Debian, scripts/setup unpacks the Boost and libraft of Debian 13 here.
list(PREPEND CMAKE_PREFIX_PATH /usr/local/lib/panal-debian-13/usr)

find_package(PkgConfig REQUIRED)
find_package(Boost 1.83 REQUIRED CONFIG)
include_directories(SYSTEM ${Boost_INCLUDE_DIRS})
find_package(OpenSSL 3 REQUIRED)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
pkg_check_modules(MNL REQUIRED IMPORTED_TARGET libmnl)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)
pkg_check_modules(CURL REQUIRED libcurl>=7.85)  # Only the headers: panal-unpack loads the library on demand.
pkg_check_modules(ISAL REQUIRED libisal)  # Only the headers, as for libcurl.
find_path(TOML_HEADERS toml++/toml.h REQUIRED)
find_library(TIME_ZONES date-tz REQUIRED)

# panal-unpack starts once for each layer and each build. The shared libarchive pulls in libxml2, ICU and nettle, which would double
# its start time, so it is linked statically. A security update of libarchive therefore requires a rebuild.
pkg_check_modules(ARCHIVE REQUIRED libarchive)
find_library(ARCHIVE_STATIC libarchive.a REQUIRED)
find_library(CRYPTO_STATIC libcrypto.a REQUIRED)  # Only for SHA-256.
add_library(panal_zstd_window STATIC cmake/zstd_window.cc)
target_link_options(panal_zstd_window INTERFACE LINKER:--wrap=ZSTD_createDStream)
set(UNPACK_LIBRARIES ${ARCHIVE_STATIC} panal_zstd_window lzma bz2 zstd z ${CRYPTO_STATIC})

# Each shared library adds 0.2 ms to every command of the client, so the client links these statically. The daemon does not.
find_library(NGHTTP2_STATIC NAMES libnghttp2.a nghttp2 REQUIRED)
find_library(YAML_STATIC NAMES libyaml.a yaml REQUIRED)
find_library(ZLIB_STATIC NAMES libz.a z REQUIRED)
set(CLIENT_LIBRARIES ${NGHTTP2_STATIC} ${YAML_STATIC} ${ZLIB_STATIC})

# The names of the shared protobuf, RE2 and {fmt} libraries differ between distributions, so a build on Debian 12 links them
# statically, and its package also runs on later releases.
pkg_check_modules(PROTOBUF REQUIRED protobuf-lite)
find_library(PROTOBUF_STATIC libprotobuf-lite.a REQUIRED)
pkg_check_modules(RE2 REQUIRED re2)
if(RE2_LIBRARIES STREQUAL re2)  # Newer versions need Abseil and stay shared.
  find_library(RE2_STATIC libre2.a REQUIRED)
  set(RE2_LIBRARIES ${RE2_STATIC})
endif()
pkg_check_modules(FMT REQUIRED fmt)
if(FMT_VERSION VERSION_LESS 10)
  add_library(panal_fmt STATIC cmake/fmt.cc)
  set(FMT_LIBRARIES panal_fmt)
endif()

# src/sys/raft/shim.c accepts only one version of libraft. It is linked statically, so that the package does not depend on the host's.
find_path(RAFT_HEADERS raft.h REQUIRED)
find_library(RAFT_STATIC libraft.a REQUIRED)
add_library(panal_raft_shim STATIC src/sys/raft/shim.c)
target_include_directories(panal_raft_shim SYSTEM PRIVATE ${RAFT_HEADERS})
target_link_libraries(panal_raft_shim PUBLIC ${RAFT_STATIC})

# bin/STATIC_LIBRARIES lists the packages whose code the programs contain.
if(CMAKE_CROSSCOMPILING)
  set(target_flags --target=${CMAKE_CXX_COMPILER_TARGET} --sysroot=${CMAKE_SYSROOT})
endif()
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${target_flags} -print-file-name=libstdc++.a OUTPUT_VARIABLE STDCXX_STATIC OUTPUT_STRIP_TRAILING_WHITESPACE)
execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${target_flags} -print-libgcc-file-name OUTPUT_VARIABLE GCC_STATIC OUTPUT_STRIP_TRAILING_WHITESPACE)
find_file(FMT_HEADER fmt/core.h REQUIRED)
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/packaging/static-libraries ${ARCHIVE_STATIC} ${CRYPTO_STATIC} ${CLIENT_LIBRARIES} ${PROTOBUF_STATIC}
                        ${RE2_STATIC} ${RAFT_STATIC} ${STDCXX_STATIC} ${GCC_STATIC} ${FMT_HEADER} ${TOML_HEADERS}/toml++/toml.h
                        ${Boost_INCLUDE_DIRS}/boost/version.hpp
                OUTPUT_VARIABLE static_libraries COMMAND_ERROR_IS_FATAL ANY)
file(WRITE ${CMAKE_BINARY_DIR}/bin/STATIC_LIBRARIES "${static_libraries}")

# The files of an updated package can be older than the last build, so Ninja notices the update only by a changed command. Without
# that, the programs would keep an old static library, and clang would reject the precompiled headers.
find_file(LIBC_HEADER features.h REQUIRED)
find_file(KERNEL_HEADER linux/types.h REQUIRED)
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/packaging/static-libraries ${LIBC_HEADER} ${KERNEL_HEADER} ${CMAKE_CXX_COMPILER}
                OUTPUT_VARIABLE system_headers COMMAND_ERROR_IS_FATAL ANY)
string(SHA1 packages_digest "${static_libraries}${system_headers}")
add_compile_definitions(PANAL_PACKAGES=${packages_digest})
if(EXISTS /var/lib/dpkg/status)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS /var/lib/dpkg/status)
endif()
