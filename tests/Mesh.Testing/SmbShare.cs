using System.Runtime.InteropServices;
using Xunit;

namespace Mesh.Testing;

/// <summary>Stands in for an SMB share such as Azure Files, whose client in Linux reports a taken lock as EACCES.</summary>
public static partial class SmbShare
{
    private const int SetSeccomp = 22, FilterMode = 2, SetNoNewPrivileges = 38;
    private const ushort Load = 0x20, JumpIfEqual = 0x15, Return = 0x06;
    private const uint Allow = 0x7fff0000, FailWithAccessDenied = 0x00050000 | 13;

    /// <summary>Runs code as if another machine held every lock. It gets a thread of its own, because a seccomp filter cannot be removed.</summary>
    public static Task<T> WhileLockedElsewhereAsync<T>(Func<T> run)
    {
        var processor = RuntimeInformation.ProcessArchitecture;
        Skip.IfNot(OperatingSystem.IsLinux() && processor is Architecture.X64 or Architecture.Arm64, "The stand-in for SMB needs Linux.");
        return Task.Factory.StartNew(
            () =>
            {
                RefuseOnThisThread(call: processor == Architecture.X64 ? 73u : 32u);   // flock
                return run();
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static unsafe void RefuseOnThisThread(uint call)
    {
        var steps = stackalloc Instruction[]
        {
            new(Load, 0, 0, 0), new(JumpIfEqual, 0, 1, call), new(Return, 0, 0, FailWithAccessDenied), new(Return, 0, 0, Allow),
        };
        var filter = new Filter(4, (nint)steps);
        var isSet = Prctl(SetNoNewPrivileges, 1, 0, 0, 0) == 0 && Prctl(SetSeccomp, FilterMode, (nint)(&filter), 0, 0) == 0;
        Skip.IfNot(isSet, "The stand-in for SMB needs seccomp.");
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int Prctl(int option, nint second, nint third, nint fourth, nint fifth);

    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Value);

    private readonly record struct Filter(ushort Length, nint Instructions);
}
