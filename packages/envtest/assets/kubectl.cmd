@node "%~dp0..\dist\bin\kubectl.js" %*
