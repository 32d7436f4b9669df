#!/bin/bash
# Boots systemd, logind, journald and sshd. systemd-machines.ts runs it as the first process of new
# pid, mount, IPC and cgroup namespaces, in the directory that is the machine's disk, with:
#
#   SITE      the directory with `hosts`, `key`, `key.pub` and `archives/`
#   HOMES     becomes /home
#   SSHD      the unpacked package openssh-server
#   CHECKOUT  becomes /mnt/blanket, unless it is empty
#   FUSE      gives users /dev/fuse, unless it is empty
#
# /usr and /etc are overlays of the real machine's, which is never written to.
set -eu
umask 022

mount_disk() {
  # As on Debian, a boot empties /tmp.
  rm -rf root/tmp
  mkdir -p {usr,etc}{,.work} empty "$HOMES" root/{usr,etc,proc,sys,dev,run,tmp,home,opt,root} \
    root/mnt/{archives,blanket} root/var/{lib/systemd,log/journal,tmp,cache}
  chmod 1777 root/tmp root/var/tmp
  ln -sfn /run root/var/run
  for each in bin lib lib64 sbin; do ln -sfn usr/$each root/$each; done
  mount --bind root root
  mount -t overlay -o "lowerdir=$SSHD/usr:/usr,upperdir=usr,workdir=usr.work" none root/usr
  mount -t overlay -o lowerdir=/etc,upperdir=etc,workdir=etc.work none root/etc
  mount --bind "$HOMES" root/home
  mount --bind -o ro "$SITE/archives" root/mnt/archives
  # The empty layer makes the top directory readable for everyone, even if the real one is not.
  [ -z "$CHECKOUT" ] || mount -t overlay -o "ro,lowerdir=empty:$CHECKOUT" none root/mnt/blanket
}

# The kernel's settings are read-only, and there are only harmless devices.
mount_kernel() {
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t cgroup2 cgroup2 sys/fs/cgroup
  for each in run dev; do mount -t tmpfs -o mode=755 tmpfs $each; done
  cat /proc/sys/kernel/random/uuid >run/boot_id
  mount --bind run/boot_id proc/sys/kernel/random/boot_id
  cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} dev/
  [ -z "$FUSE" ] || { cp -a /dev/fuse dev/ && chmod 666 dev/fuse; }
  mkdir dev/{pts,shm}
  ln -s pts/ptmx dev/ptmx
  mount -t devpts -o newinstance,ptmxmode=666,gid=5,mode=620 devpts dev/pts
  mount -t tmpfs tmpfs dev/shm
}

set_up_system() {
  rm -rf /usr/bin/{node,nodejs,npm,npx,docker,podman,blanket} /usr/local/bin/* /etc/profile.d/* \
    /etc/{blanket,environment,machine-id,resolv.conf,hosts,hostname} /etc/systemd/{system,user}/* \
    /usr/lib/systemd/{system,user}/*.wants /usr/lib/systemd/system-generators
  [ -z "$CHECKOUT" ] || ln -s /mnt/blanket/bin/blanket /usr/bin/blanket
  tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
  uname -n >/etc/hostname
  cp /run/site/hosts /etc/hosts
  : >/etc/fstab
  : >/etc/resolv.conf
  cd /etc/systemd/system
  for each in sysinit basic sockets timers multi-user; do
    printf '[Unit]\nDefaultDependencies=no\n' >$each.target
  done
  cat >>multi-user.target <<END
AllowIsolate=yes
Wants=systemd-journald.service systemd-journal-flush.service
Wants=dbus.socket dbus.service systemd-logind.service ssh.service
END
  ln -s /dev/null modprobe@.service
  # Without a journal file for each user, only root can read the journal.
  printf '[Journal]\nReadKMsg=no\nAudit=no\nStorage=persistent\nSplitMode=none\n' >../journald.conf
  cd /
}

set_up_ssh() {
  rm -rf /etc/ssh/*
  install -m 600 /run/site/key /etc/ssh/ssh_host_ed25519_key
  install -m 644 /run/site/key.pub /etc/ssh/authorized_keys
  echo "* $(cat /run/site/key.pub)" >/etc/ssh/ssh_known_hosts
  # The default key exchange takes many times the CPU time of this one.
  cat >/etc/ssh/sshd_config <<END
HostKey /etc/ssh/ssh_host_ed25519_key
AuthorizedKeysFile /etc/ssh/authorized_keys .ssh/authorized_keys
KexAlgorithms curve25519-sha256
UsePAM yes
PasswordAuthentication no
KbdInteractiveAuthentication no
END
  printf '@include common-%s\n' auth account session >/etc/pam.d/sshd
  cat >/etc/systemd/system/ssh.service <<END
[Unit]
After=systemd-logind.service
[Service]
ExecStart=/usr/sbin/sshd -D
RuntimeDirectory=sshd
KillMode=process
END
}

set_up_users() {
  sed -i -E '/^(ada|blanket):/d' /etc/{passwd,shadow,group,gshadow}
  id sshd &>/dev/null || useradd --system sshd
  usermod --password '*' --shell /bin/bash root
  install -D -m 600 /run/site/key /root/.ssh/id_ed25519
  # Other machines may be setting up the same home.
  flock /home sh -ec "
    useradd --no-log-init --uid 25000 --create-home --password '*' --shell /bin/bash ada
    install -d -o ada -g ada -m 700 /home/ada/.ssh
    install -o ada -g ada -m 600 /run/site/key /home/ada/.ssh/id_ed25519"
}

mount_disk
cd root
mount_kernel
mkdir -p run/site .old
cp "$SITE"/{hosts,key,key.pub} run/site/
pivot_root . .old
cd /
umount --lazy /.old

if [ ! -e /etc/machine-ready ]; then
  set_up_system
  set_up_ssh
  set_up_users
  touch /etc/machine-ready
fi
rm -r /run/site

withheld=-sys_time,-sys_module,-sys_boot,-sys_rawio,-mknod,-syslog,-audit_control,-audit_read
exec env -i container=other setpriv --bounding-set $withheld \
  /lib/systemd/systemd --unit=multi-user.target --log-target=journal
