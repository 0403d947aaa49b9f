using Mesh.Accounts.Users;
using Mesh.Pools;
using Mesh.Pools.Experts;
using Router.Api.Http.Security;

namespace Router.Api.Protocols.Reading;

/// <summary>The <see cref="ModelAccess"/> of a request's key.</summary>
internal static class KeyModels
{
    extension(ModelAccess)
    {
        /// <returns>Null: the caller may use every model.</returns>
        public static ModelAccess? Of(HttpContext context) => Authentication.KeyOf(context) is not { Limits.Models: not null } key ? null
            : ModelAccess.Of(
                key, context.RequestServices.GetRequiredService<ExpertDirectory>(), context.RequestServices.GetRequiredService<ModelDirectory>());

        /// <summary>Those of the list that the caller may use.</summary>
        public static IEnumerable<ServedModel> Filter(HttpContext context, IEnumerable<ServedModel> models) =>
            ModelAccess.Of(context) is { } access ? models.Where(access.Allows) : models;
    }
}
