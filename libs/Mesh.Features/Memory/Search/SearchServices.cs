using Mesh.Features.Encoders;
using Mesh.Memory;
using Mesh.Memory.Vectors;

namespace Mesh.Features.Memory.Search;

public static class SearchServices
{
    public static IServiceCollection AddMemorySearch(this IServiceCollection services) => services.AddSingleton<MemorySearch>().AddSingleton<SearchModels>()
        .AddSingleton<MemoryIndex>().AddSingleton<EmbedderSuggestion>().AddHostedService<BackgroundEmbedding>()
        .AddSingleton(provider => new Embedders(provider.GetRequiredService<SearchModels>().List, provider.GetRequiredService<TimeProvider>()));
}
