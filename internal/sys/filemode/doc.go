// Package filemode has the permissions of new files and directories that can hold users' data: data files, backups and
// logs.
//
// Only their owner can read them. The group can too if the umask already excludes all others, as 0027 in the systemd
// units does, because an operator has then chosen who shares them. The umask itself stays as it is, since it also
// applies to the pidfile, to Unix sockets and to a sentinel's scripts.
package filemode
