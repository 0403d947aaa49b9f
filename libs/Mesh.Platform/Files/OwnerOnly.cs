using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace Mesh.Platform.Files;

/// <summary>Files and folders for their owner alone: modes 0600 and 0700; on Windows an access list of one, which inherits nothing.</summary>
public static class OwnerOnly
{
    private const UnixFileMode OfFiles = UnixFileMode.UserRead | UnixFileMode.UserWrite, OfFolders = OfFiles | UnixFileMode.UserExecute;
    private const int BufferBytes = 4096;

    /// <summary>A new file, to be written.</summary>
    /// <exception cref="IOException">There is such a file already, or it cannot be made.</exception>
    public static FileStream CreateFile(string path)
    {
        if (!OperatingSystem.IsWindows())
            return new(path, new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, Share = FileShare.None, UnixCreateMode = OfFiles });
        var access = new FileSecurity();
        access.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        access.AddAccessRule(new(User, FileSystemRights.FullControl, AccessControlType.Allow));
        return new FileInfo(path).Create(FileMode.CreateNew, FileSystemRights.Write, FileShare.None, BufferBytes, FileOptions.None, access);
    }

    /// <summary>Makes a folder, or takes the rights of all others from one that is there.</summary>
    /// <exception cref="IOException">It cannot be made.</exception>
    /// <exception cref="UnauthorizedAccessException">It is somebody else's.</exception>
    public static void MakeFolder(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path, OfFolders);
            if (File.GetUnixFileMode(path) != OfFolders)
                File.SetUnixFileMode(path, OfFolders);
            return;
        }
        var access = new DirectorySecurity();
        access.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        const InheritanceFlags WhatIsInIt = InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit;
        access.AddAccessRule(new(User, FileSystemRights.FullControl, WhatIsInIt, PropagationFlags.None, AccessControlType.Allow));
        Directory.CreateDirectory(path);
        new DirectoryInfo(path).SetAccessControl(access);
    }

    [SupportedOSPlatform("windows")]
    private static SecurityIdentifier User => WindowsIdentity.GetCurrent().User!;
}
