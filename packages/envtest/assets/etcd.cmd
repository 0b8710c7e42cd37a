@node "%~dp0..\dist\bin\etcd.js" %*
