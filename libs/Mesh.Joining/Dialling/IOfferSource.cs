using Mesh.Contracts.Experts;
using Mesh.Tunnels;

namespace Mesh.Joining.Dialling;

/// <summary>Where a machine gets the mesh's models. Its calls throw <see cref="HttpRequestException"/> where another try may help.</summary>
public interface IOfferSource
{
    Task<Offers> OffersAsync(CancellationToken cancellationToken);

    /// <summary>Null: the files are still being hashed.</summary>
    Task<OfferedFiles?> FilesAsync(ExpertId expert, CancellationToken cancellationToken);

    /// <summary>Gives <paramref name="take"/> the bytes of a file from <paramref name="from"/> up to, but without, <paramref name="to"/>.</summary>
    Task DownloadAsync(ExpertId expert, int file, long from, long to, Func<ReadOnlyMemory<byte>, ValueTask> take, CancellationToken cancellationToken);
}
