using System.Runtime.InteropServices;

namespace Mesh.Inference.Gpus;

/// <summary>Asks Vulkan's loader for its devices. For a child process: a driver may abort. Offsets are those of vulkan_core.h on 64-bit systems.</summary>
internal static unsafe class VulkanDriver
{
    private const int MaxDevices = 64, IncompatibleDriver = -9, InitializationFailed = -3;

    /// <summary>VkPhysicalDeviceProperties, which is smaller than this.</summary>
    private const int PropertiesBytes = 1024, TypeAt = 16, NameAt = 20;

    /// <summary>VkPhysicalDeviceMemoryProperties. A heap is its size and its flags.</summary>
    private const int HeapCountAt = 260, HeapsAt = 264, HeapBytes = 16, MaxHeaps = 16, DeviceLocal = 1;

    /// <returns>Null where none is installed.</returns>
    public static GpuDriver? Read()
    {
        if (!NativeLibrary.TryLoad(OperatingSystem.IsWindows() ? "vulkan-1.dll" : "libvulkan.so.1", out var vulkan))
            return null;
        var application = new ApplicationInfo { ApiVersion = 1 << 22 | 2 << 12 };
        var create = new InstanceInfo { Type = 1, Application = &application };
        nint instance;
        var result = ((delegate* unmanaged<InstanceInfo*, nint, nint*, int>)NativeLibrary.GetExport(vulkan, "vkCreateInstance"))(&create, 0, &instance);
        var handles = stackalloc nint[MaxDevices];
        var count = (uint)MaxDevices;
        if (result >= 0)
            result = ((delegate* unmanaged<nint, uint*, nint*, int>)NativeLibrary.GetExport(vulkan, "vkEnumeratePhysicalDevices"))(instance, &count, handles);
        // So a loader says that no driver has a device.
        if (result is IncompatibleDriver or InitializationFailed)
            return null;
        if (result < 0)
            return new(GpuDriver.Vulkan, new(), [], $"The Vulkan driver does not start (error {result}). Update it.");
        var devices = new ReadOnlySpan<nint>(handles, (int)count).ToArray().Select(handle => Device(vulkan, handle)).ToArray();
        return new(GpuDriver.Vulkan, devices.Max(device => device.Level) ?? new(), devices);
    }

    private static DriverDevice Device(nint vulkan, nint handle)
    {
        var bytes = (byte*)NativeMemory.AllocZeroed(PropertiesBytes);
        ((delegate* unmanaged<nint, byte*, void>)NativeLibrary.GetExport(vulkan, "vkGetPhysicalDeviceProperties"))(handle, bytes);
        var (version, name) = (*(int*)bytes, Marshal.PtrToStringUTF8((nint)(bytes + NameAt))!);
        // llama.cpp takes no other type by itself.
        var kind = *(int*)(bytes + TypeAt) switch { 1 => DeviceKind.Integrated, 2 => DeviceKind.Discrete, _ => DeviceKind.Software };
        ((delegate* unmanaged<nint, byte*, void>)NativeLibrary.GetExport(vulkan, "vkGetPhysicalDeviceMemoryProperties"))(handle, bytes);
        var memory = 0L;
        // As llama.cpp counts. An integrated GPU's own heap may be tiny, and it uses the shared one too.
        for (var heap = 0; heap < Math.Min(*(int*)(bytes + HeapCountAt), MaxHeaps); heap++)
            if (kind == DeviceKind.Integrated || (*(int*)(bytes + HeapsAt + heap * HeapBytes + sizeof(long)) & DeviceLocal) != 0)
                memory += *(long*)(bytes + HeapsAt + heap * HeapBytes);
        NativeMemory.Free(bytes);
        return new(name, memory, kind, new(version >> 22 & 0x7F, version >> 12 & 0x3FF));
    }

    /// <summary>VkApplicationInfo.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct ApplicationInfo
    {
        [FieldOffset(44)] public int ApiVersion;
    }

    /// <summary>VkInstanceCreateInfo.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 64)]
    private struct InstanceInfo
    {
        [FieldOffset(0)] public int Type;
        [FieldOffset(24)] public ApplicationInfo* Application;
    }
}
