using Mesh.Documents.Extraction;
using Mesh.Features.Documents.Collections;
using Mesh.Features.Documents.Files;
using Mesh.Features.Documents.Indexing;
using Mesh.Features.Documents.Search;
using Mesh.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Mesh.Features.Documents;

public static class DocumentServices
{
    public static void AddDocuments(this IServiceCollection services)
    {
        services.TryAddSingleton(new DocumentLimits());
        services.AddSingleton<Extractor>();
        services.AddSingleton<Quotas>().AddSingleton<ContentStore>().AddSingleton<FileStore>();
        services.AddSingleton<CollectionStore>().AddSingleton<CollectionFiles>();
        services.AddSingleton<IndexQueue>().AddSingleton<PassageWriter>().AddSingleton<VectorWriter>().AddHostedService<Indexer>();
        services.AddSingleton<IndexCache>().AddSingleton<IUserData>(provider => provider.GetRequiredService<IndexCache>());
        services.AddSingleton<IDocuments, DocumentSearch>();
    }
}
