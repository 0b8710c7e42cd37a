@node "%~dp0..\dist\bin\kube-apiserver.js" %*
