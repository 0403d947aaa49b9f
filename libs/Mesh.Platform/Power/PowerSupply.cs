using System.Runtime.InteropServices;
using Mesh.Platform.Files;

namespace Mesh.Platform.Power;

/// <summary>Where the computer's power comes from.</summary>
public static partial class PowerSupply
{
    /// <returns>Null: the system does not tell.</returns>
    public static bool? IsOnBattery() =>
        OperatingSystem.IsWindows() ? OfWindows() : OperatingSystem.IsMacOS() ? OfMac() : OfLinux("/sys/class/power_supply");

    /// <summary>A desktop lists no supply, or only the battery of its mouse. A battery may also discharge while a weak charger is plugged in.</summary>
    internal static bool? OfLinux(string folder)
    {
        if (BestEffort.Try(() => Directory.GetDirectories(folder)) is not { } all)
            return null;
        var supplies = all.Where(supply => Read(supply, "scope") != "Device").ToLookup(supply => Read(supply, "type") is "Battery" or "UPS");
        var batteries = supplies[true].Where(battery => Read(battery, "present") != "0").Select(battery => Read(battery, "status")).ToList();
        var chargers = supplies[false].Select(charger => Read(charger, "online")).ToList();
        if (batteries.Count == 0 || chargers.Exists(online => online is "1" or "2"))
            return false;
        if (batteries.Contains("Discharging"))
            return true;
        return batteries.Exists(status => status is "Charging" or "Full" or "Not charging") ? false : chargers.Contains("0") ? true : null;

        static string? Read(string supply, string name) => BestEffort.Try(() => File.ReadAllText(Path.Combine(supply, name)).Trim());
    }

    private static unsafe bool? OfWindows()
    {
        var status = stackalloc byte[12];   // SYSTEM_POWER_STATUS, which begins with the state of the mains
        return GetSystemPowerStatus(status) == 0 || status[0] > 1 ? null : status[0] == 0;
    }

    /// <summary>On mains, the time that is left is "unlimited", which is -2.</summary>
    private static bool OfMac() => IOPSGetTimeRemainingEstimate() > -2;

    [LibraryImport("kernel32")]
    private static unsafe partial int GetSystemPowerStatus(byte* status);

    [LibraryImport("/System/Library/Frameworks/IOKit.framework/IOKit")]
    private static partial double IOPSGetTimeRemainingEstimate();
}
