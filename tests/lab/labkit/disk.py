"""A file system of its own in the place of one folder of a host, whose power can be cut: whatever nobody had synced is
lost then. The hosts' own file systems keep what is in the machine's page cache, also when the host is killed."""
import fcntl
import os
import pathlib
import struct

from . import machine
from .shell import LabError, run

# As a sparse file. The coordinator keeps 1 GiB free.
MIB = 2048
EXT4_IOC_SHUTDOWN = 0x8004587D
# Neither the journal nor anything else is written out first.
NO_FLUSH = struct.pack("I", 2)
LOOP_MAJOR = 7


class Disk:
    def __init__(self, lab, host, folder):
        """Takes the folder's content along. Whoever uses the folder has to be started after this, and ended before
        `remove`."""
        if lab.is_machine(host):
            raise LabError(f"{host} is a machine: it has disks of its own, whose power 'lab crash' cuts")
        self.lab, self.host, self.folder = lab, host, folder
        name = folder.strip("/").replace("/", "-")
        self.image = lab.folder(host) / f"{name}.img"
        with open(self.image, "wb") as file:
            file.truncate(MIB << 20)
        run("mkfs.ext4", "-q", str(self.image))
        self.loop = run("losetup", "--find", "--show", str(self.image)).stdout.strip()
        self.device = f"/dev/{name}"
        number = os.minor(os.stat(self.loop).st_rdev)
        self._in_host(f"mkdir -p {folder} && mknod {self.device} b {LOOP_MAJOR} {number} && mkdir /run/{name}")
        self._in_host(f"mount -t ext4 {self.device} /run/{name} && cp -a {folder}/. /run/{name}/ && "
                      f"umount /run/{name} && rmdir /run/{name}")
        self._mount()

    def _in_host(self, script):
        """With this machine's rights on devices, which the host's own processes lack."""
        run("nsenter", "-t", str(self._init()), "-m", "--", "sh", "-c", script)

    def _init(self):
        pid = machine.init(self.lab, self.host)
        if not pid:
            raise LabError(f"{self.host} is switched off")
        return pid

    def _mount(self):
        self._in_host(f"mount -t ext4 {self.device} {self.folder}")

    def cut(self):
        """From now on nothing can be written, and nothing more gets to the disk."""
        place = os.open(pathlib.Path(f"/proc/{self._init()}/root{self.folder}"), os.O_RDONLY | os.O_DIRECTORY)
        try:
            fcntl.ioctl(place, EXT4_IOC_SHUTDOWN, NO_FLUSH)
        finally:
            os.close(place)

    def power_on(self):
        """With what the disk has. Nobody may use the folder."""
        self._in_host(f"umount {self.folder}")
        self._mount()

    def remove(self):
        """The host's own folder has the content again."""
        name = f"/run/{self.folder.strip('/').replace('/', '-')}"
        self._in_host(f"umount {self.folder} && mkdir {name} && mount -t ext4 {self.device} {name} && "
                      f"find {self.folder} -mindepth 1 -delete && cp -a {name}/. {self.folder}/ && "
                      f"umount {name} && rmdir {name} {self.folder}/lost+found && rm {self.device}")
        run("losetup", "-d", self.loop)
        self.image.unlink()
