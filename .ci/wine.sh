# shellcheck shell=bash
# Functions that run Windows programs under Wine 10, in a Debian 13 chroot. They need stage.sh and root.
wine_root=${tools:?}/wine/root
windows_tools=$tools/wine/windows

install_wine() {
  install_missing from_debian mmdebstrap ip:iproute2 rsync curl script:bsdutils
  [ ! -e "$tools/wine/complete" ] || return 0

  # Ubuntu does not have Debian's signing keys by default.
  exclusively install from_debian debian-archive-keyring
  command -v micromamba >/dev/null || fail "install micromamba, to get the Windows SDK from conda-forge"
  rm -rf "$tools/wine"
  mkdir -p "$tools/wine"
  micromamba create -q -y --platform win-64 -c conda-forge --no-deps -p "$windows_tools" \
    dotnet-sdk=10 dotnet-aspnetcore=10 dotnet-runtime=10 powershell

  # Wine's own powershell.exe does nothing, so PowerShell 7 takes its place.
  cp "$windows_tools"/powershell/{pwsh,powershell}.exe
  unpack_wine
  : >"$tools/wine/complete"
}

# Unpacking takes a fraction of the time of an installation. Wine hangs without the files that libwine's installation
# script writes, and it needs the locale in libc-bin for file names that are not ASCII.
# shellcheck disable=SC2016  # mmdebstrap expands $1 to the chroot
unpack_wine() {
  mmdebstrap --quiet --variant=extract --include=wine64,libgnutls30t64,libc-bin,dash,coreutils,base-files \
    --setup-hook='for name in bin lib lib64 sbin; do mkdir -p "$1/usr/$name"; ln -s "usr/$name" "$1/$name"; done' \
    --extract-hook='dpkg-deb --control "$1"/var/cache/apt/archives/libwine_*.deb "$1/libwine"' \
    --skip=essential/unlink trixie "$wine_root"
  chroot "$wine_root" /libwine/postinst configure
  printf '%s localhost\n' 127.0.0.1 ::1 >"$wine_root/etc/hosts"
  mkdir "$wine_root"/{windows,packages}
}

# usage: with_wine FUNCTION [ARGUMENT...]
# Calls a function that may use `wine`. It has only a loopback interface, and its processes end when it returns.
with_wine() {
  local packages
  packages=$(dotnet nuget locals global-packages --list | sed 's/^global-packages: //')
  unshare --mount --net --pid --fork --kill-child --mount-proc bash -e -o pipefail -c \
    "$(declare -p wine_root windows_tools packages; declare -f); start_wine; \"\$@\"; exit" - "$@"
}

start_wine() {
  ip link set lo up
  mount -t proc proc "$wine_root/proc"
  mount --rbind /dev "$wine_root/dev"
  mount --rbind /sys "$wine_root/sys"
  mount --bind "$windows_tools" "$wine_root/windows"
  mount --bind "$packages" "$wine_root/packages"

  trap stop_wine EXIT
  if [ ! -e "$wine_root/prefix/system.reg" ]; then
    # Wine would offer to download Mono and Gecko. Afterwards .NET needs mscoree.
    in_wine_root WINEDLLOVERRIDES=mscoree,mshtml= /usr/lib/wine/wine64 wineboot --init
  fi
  ln -sfn / "$wine_root/prefix/dosdevices/z:"
}

# The server saves the registry when it stops. Outside the chroot, drive Z: would lead `dotnet format` and other tools
# that scan the checkout through the whole file system.
stop_wine() {
  in_wine_root /usr/lib/wine/wineserver64 --kill || true
  rm -f "$wine_root/prefix/dosdevices/z:"
}

# Runs a Windows program. The current directory must be inside the chroot.
wine() {
  in_wine_root /usr/lib/wine/wine64 "$@"
}

# Like `wine`, with a console whose output is discarded.
wine_in_console() {
  SHELL=$BASH script -qec "$(declare -p wine_root; declare -f wine in_wine_root); wine ${*@Q}" /dev/null >/dev/null
}

# Without winedbg, a process that crashes exits instead of waiting for a debugger. Pool threads never exit, because
# Wine can lose the result of a read when the thread that began it exits. On-stack replacement is off, because it can
# stop the runtime with an internal error (dotnet/runtime#134044). Garbage collections are made rare, because one can
# crash the runtime: it relies on FlushProcessWriteBuffers to stop other threads, which does nothing in Wine 10.
in_wine_root() {
  local directory=/
  [[ $PWD != "$wine_root"/* ]] || directory=${PWD#"$wine_root"}
  chroot "$wine_root" /usr/bin/env -i -C "$directory" HOME=/root PATH=/usr/bin LANG=C.UTF-8 XDG_RUNTIME_DIR=/tmp \
    WINEPREFIX=/prefix WINEDEBUG=-all WINEDLLOVERRIDES=winedbg.exe= \
    WINEPATH='Z:\windows\dotnet;Z:\windows\powershell' \
    DOTNET_ROOT='Z:\windows\dotnet' NUGET_PACKAGES='Z:\packages' NuGetAudit=false \
    DOTNET_NOLOGO=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_TieredPGO=0 \
    DOTNET_gcConcurrent=0 DOTNET_GCgen0size=10000000 \
    DOTNET_TC_OnStackReplacement=0 DOTNET_ThreadPool_ThreadsToKeepAlive=-1 "$@"
}
