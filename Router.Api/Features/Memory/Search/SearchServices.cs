namespace Router.Api.Features.Memory.Search;

internal static class SearchServices
{
    public static IServiceCollection AddMemorySearch(this IServiceCollection services) => services.AddSingleton<MemorySearch>();
}
