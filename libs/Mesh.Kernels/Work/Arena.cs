namespace Mesh.Kernels.Work;

/// <summary>Cuts scratch memory into arrays that begin at cache lines. From a null start, it measures what they take.</summary>
internal unsafe struct Arena(byte* start)
{
    public nint Used { get; private set; }

    [MethodImpl(Inline)]
    public T* Take<T>(nint count) where T : unmanaged
    {
        var taken = (T*)(start + Used);
        Used += (count * sizeof(T) + 63) & ~63;
        return taken;
    }
}
