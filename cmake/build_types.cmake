# The build types:
#   Quick    for the tests and scripts/demo. It compiles fastest, but the programs are slow and stack traces have no line numbers.
#   Demo     the default of a manual build. It is lightly optimized, and its stack traces have line numbers.
#   Release  for the package and the benchmarks. It has link-time optimization and Debian's hardening flags.
#
# With clang's default inlining threshold, copies of the constructors and destructors of std::string make up a third of the code and of
# the compile time, because every coroutine repeats them on each of its exit paths. The optimized types therefore lower the threshold.

if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Demo)
endif()

set(CMAKE_CXX_FLAGS_QUICK "-O0 -g0")
set(CMAKE_C_FLAGS_QUICK "-O1")

set(CMAKE_CXX_FLAGS_DEMO "-O1 -g1")
set(CMAKE_C_FLAGS_DEMO "-O1")

# These are the flags of dpkg-buildflags with hardening=+all on Debian 13. Debian's clang builds position-independent executables by default.
set(hardening "-D_FORTIFY_SOURCE=2 -fstack-protector-strong -fstack-clash-protection -Wformat -Werror=format-security")
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  string(APPEND hardening " -mbranch-protection=standard")
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
  string(APPEND hardening " -fcf-protection")
endif()
set(release_inlining -inline-threshold=75)
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -g1 -flto=thin ${hardening}")
set(CMAKE_C_FLAGS_RELEASE "-O2 ${hardening}")
if(CMAKE_BUILD_TYPE STREQUAL Release)
  # The programs must not depend on the directory in which they are built. A build ID would, because it covers the symbol names that
  # link-time optimization derives from the sources' paths.
  add_link_options(LINKER:--build-id=none)
  add_compile_options(-ffile-prefix-map=${CMAKE_SOURCE_DIR}=. -ffile-prefix-map=${CMAKE_BINARY_DIR}=build)
  add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-mllvm ${release_inlining}>")
  add_link_options(LINKER:-z,relro,-z,now LINKER:--icf=safe LINKER:-mllvm,${release_inlining}
                   LINKER:--thinlto-cache-dir=${CMAKE_BINARY_DIR}/lto-cache)
  # The linker optimizes on all CPUs, so only one runs at a time.
  set_property(GLOBAL APPEND PROPERTY JOB_POOLS link=1)
  set(CMAKE_JOB_POOL_LINK link)
elseif(CMAKE_BUILD_TYPE STREQUAL Demo)
  add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-mllvm -inline-threshold=15>")
endif()
